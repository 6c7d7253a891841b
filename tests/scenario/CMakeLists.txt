# Stories as text with the output that is expected: one test a file. tools/scenarios --rewrite.
add_executable(test_scenario scenario_test.cpp scenario_file.cpp cluster_stage.cpp
  ledger_stage.cpp replicas_stage.cpp signer_stage.cpp)
target_link_libraries(test_scenario PRIVATE roulette_test_signer_host roulette_chaos)
set_target_properties(test_scenario PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)

set(scenarios)
file(STRINGS scenarios.list scenarios REGEX "^[a-z]")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS scenarios.list)
foreach(scenario ${scenarios})
  string(REPLACE "_" " " words ${scenario})
  add_test(NAME "scenario: ${words}" COMMAND test_scenario)
  set_tests_properties("scenario: ${words}" PROPERTIES LABELS scenario TIMEOUT 60
    PROCESSORS ${ROULETTE_ONE_CORE}
    ENVIRONMENT "ROULETTE_SCENARIO=${CMAKE_CURRENT_SOURCE_DIR}/${scenario}.txt")
endforeach()
add_test(NAME "scenario: every file is run"
  COMMAND ${CMAKE_SOURCE_DIR}/tools/scenarios --check-list)
set_tests_properties("scenario: every file is run" PROPERTIES LABELS scenario TIMEOUT 10
  PROCESSORS ${ROULETTE_ONE_CORE})
