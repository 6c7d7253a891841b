# Read by ctest after all tests are defined: gives each test of weights.txt its share of the CPU.
# tools/test runs ctest with the slots that machine.py counts. The longest tests start first.
file(STRINGS ${CMAKE_CURRENT_LIST_DIR}/weights.txt rows REGEX "^[^#]")
foreach(row IN LISTS rows)
  if(NOT row MATCHES "^ *([0-9]+) +([0-9]+) (.+)$")
    message(FATAL_ERROR "tests/harness/weights.txt: not a weight, seconds and a name: ${row}")
  endif()
  set_tests_properties("${CMAKE_MATCH_3}" PROPERTIES PROCESSORS ${CMAKE_MATCH_1}
    COST ${CMAKE_MATCH_2})
endforeach()
