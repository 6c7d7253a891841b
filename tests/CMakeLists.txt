# Every test program is a Catch2 runner whose cases are single ctest tests, labelled by tier.
include(Catch)

# Debian's Python, which tools/setup installs. One from a version manager is often built without
# optimisation, and its name in PATH is a script that looks for the interpreter at each start.
find_program(ROULETTE_TEST_PYTHON python3 HINTS /usr/bin REQUIRED)
execute_process(COMMAND ${ROULETTE_TEST_PYTHON} -c "import sys; print(sys.executable)"
  OUTPUT_VARIABLE ROULETTE_PYTHON OUTPUT_STRIP_TRAILING_WHITESPACE COMMAND_ERROR_IS_FATAL ANY)
# tools/test puts this folder first in PATH, for the services that experiments start as `python3`.
file(MAKE_DIRECTORY ${CMAKE_BINARY_DIR}/python)
file(CREATE_LINK ${ROULETTE_PYTHON} ${CMAKE_BINARY_DIR}/python/python3 SYMBOLIC)

add_library(roulette_test_main STATIC catch_main.cpp)
target_link_libraries(roulette_test_main PUBLIC roulette_flags Catch2::Catch2)
target_compile_options(roulette_test_main PRIVATE $<$<CONFIG:Release>:-Og>)  # built sooner

# Time limits end what hangs; they say nothing about speed. Each test names what it needs on an idle
# machine.
set(ROULETTE_TEST_PATIENCE 5)
if(ROULETTE_SANITIZE)
  set(ROULETTE_TEST_PATIENCE 15)
endif()

# Python's unittest and `node --test` exit with 0 after a skip, and unittest also without tests.
set(ROULETTE_SCRIPT_SKIPPED "OK [(]skipped=[0-9]+|# skipped [1-9]")
set(ROULETTE_SCRIPT_RAN_NOTHING "Ran 0 tests in")

# The weight of a test that harness/weights.txt does not list. Many short cases of the unit tier
# wait for a timer or a child, so it takes three of them to fill two cores.
set(ROULETTE_ONE_CORE 10)
set(ROULETTE_SHORT_CASE 6)
include(harness/launched_test.cmake)

# roulette_test(NAME name TIER tier SOURCES a.cpp ... LINK target ... [TIMEOUT s])
# The sources form one unit of the unity build, and each unit costs seconds before its first test.
# So add a test file to a program of its subject, up to about 3,500 lines. A file's `using` and
# private names reach the files after it, so the order of the sources can matter.
function(roulette_test)
  cmake_parse_arguments(T "" "NAME;TIER;TIMEOUT" "SOURCES;LINK" ${ARGN})
  if(NOT T_TIMEOUT)
    set(T_TIMEOUT 120)
  endif()
  math(EXPR T_TIMEOUT "${T_TIMEOUT} * ${ROULETTE_TEST_PATIENCE}")
  add_executable(${T_NAME} ${T_SOURCES})
  target_link_libraries(${T_NAME} PRIVATE roulette_test_main ${T_LINK})
  set_target_properties(${T_NAME} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
  set(weight ${ROULETTE_ONE_CORE})
  if(T_TIER STREQUAL unit)
    set(weight ${ROULETTE_SHORT_CASE})
  elseif(T_TIER STREQUAL live)  # Catch2's module puts this in front of each test's command
    set_target_properties(${T_NAME} PROPERTIES
      CROSSCOMPILING_EMULATOR "${ROULETTE_LAUNCHER};--timeout=${T_TIMEOUT};--")
    math(EXPR T_TIMEOUT "${T_TIMEOUT} + ${ROULETTE_LAUNCHER_S}")
  endif()
  catch_discover_tests(${T_NAME} TEST_PREFIX "${T_TIER}: "
    EXTRA_ARGS --warn NoAssertions  # which fails a case or section that asserted nothing
    PROPERTIES LABELS ${T_TIER} TIMEOUT ${T_TIMEOUT} PROCESSORS ${weight}
    SKIP_REGULAR_EXPRESSION "skipped: no"
    # A name with a semicolon arrives cut off, matches nothing and would pass.
    FAIL_REGULAR_EXPRESSION "No test cases matched")
endfunction()

# Each area's tests stand in a folder with a CMakeLists.txt of its own.
add_subdirectory(fuzz)
add_subdirectory(lint)
add_subdirectory(sim)
# These compute little themselves: they are built sooner.
add_compile_options($<$<CONFIG:Release>:-Og>)
add_subdirectory(vectors)
add_subdirectory(npm)
add_subdirectory(scenario)
add_subdirectory(unit)
add_subdirectory(live)
add_subdirectory(plugins)
add_subdirectory(harness)
