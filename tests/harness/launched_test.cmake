# Tests that run under launch.py: in folders of their own, which are kept if they fail.

set(ROULETTE_LAUNCHER ${ROULETTE_PYTHON} -B -S ${CMAKE_CURRENT_LIST_DIR}/launch.py
  ${CMAKE_BINARY_DIR}/test-records)
# ctest waits this much longer than the launcher, which keeps the records after its own timeout.
set(ROULETTE_LAUNCHER_S 120)

# launched_test(NAME "tier: words" TIMEOUT s COMMAND words ... [ENVIRONMENT NAME=value ...]
#               [SETUP fixture] [NEEDS fixture]
#               [SLOW])  `tools/test` omits it, and `--all` runs it; see docs/internals/testing.md
function(launched_test)
  cmake_parse_arguments(T "SLOW" "NAME;TIMEOUT;SETUP;NEEDS" "COMMAND;ENVIRONMENT" ${ARGN})
  if(T_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "${T_NAME}: unknown words: ${T_UNPARSED_ARGUMENTS}")
  endif()
  math(EXPR T_TIMEOUT "${T_TIMEOUT} * ${ROULETTE_TEST_PATIENCE}")
  string(REGEX MATCH "^[a-z]+" labels ${T_NAME})
  if(T_SLOW)
    list(APPEND labels slow)
  endif()
  list(APPEND T_ENVIRONMENT ROULETTE=$<TARGET_FILE:roulette> ROULETTE_OWN_CORES=1)
  add_test(NAME ${T_NAME} COMMAND ${ROULETTE_LAUNCHER} --timeout=${T_TIMEOUT} --setup=${T_SETUP}
    --needs=${T_NEEDS} -- ${T_COMMAND}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  math(EXPR T_TIMEOUT "${T_TIMEOUT} + ${ROULETTE_LAUNCHER_S}")
  set_tests_properties(${T_NAME} PROPERTIES LABELS "${labels}" TIMEOUT ${T_TIMEOUT}
    PROCESSORS ${ROULETTE_ONE_CORE} ENVIRONMENT "${T_ENVIRONMENT}"
    SKIP_REGULAR_EXPRESSION "${ROULETTE_SCRIPT_SKIPPED}"
    FAIL_REGULAR_EXPRESSION "${ROULETTE_SCRIPT_RAN_NOTHING}"
    FIXTURES_SETUP "${T_SETUP}" FIXTURES_REQUIRED "${T_NEEDS}")
endfunction()

# tool_test(NAME words ... COMMAND script.py ...): a live test that is a script of tests/live.
function(tool_test)
  cmake_parse_arguments(T "" "NAME" "COMMAND" ${ARGN})
  list(POP_FRONT T_COMMAND script)
  launched_test(NAME "live: ${T_NAME}" ${T_UNPARSED_ARGUMENTS}
    COMMAND ${ROULETTE_PYTHON} ${CMAKE_SOURCE_DIR}/tests/live/${script} ${T_COMMAND})
endfunction()
