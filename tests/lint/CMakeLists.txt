# The rules of the tree as tests: they hold, and each of them bites.
function(lint_test name)
  launched_test(NAME ${name} TIMEOUT 120 COMMAND ${ROULETTE_PYTHON} ${ARGN})
endfunction()
lint_test("lint: the tree keeps its rules" ${CMAKE_SOURCE_DIR}/tools/lint)
lint_test("lint: each rule reports a planted violation" ${CMAKE_CURRENT_SOURCE_DIR}/lint_test.py
  SLOW)
lint_test("lint: the usual linters find nothing in new sources"
  ${CMAKE_SOURCE_DIR}/tools/linters format python javascript)
# Seconds for each file that differs from tidy_record.txt; tools/check reads them all.
set(name "lint: clang-tidy finds nothing in the sources that changed")
launched_test(NAME ${name} TIMEOUT 720 ENVIRONMENT ROULETTE_BUILD=${CMAKE_BINARY_DIR}
  COMMAND ${ROULETTE_PYTHON} ${CMAKE_SOURCE_DIR}/tools/linters tidy-changed)
set_tests_properties(${name} PROPERTIES RUN_SERIAL TRUE)
lint_test("lint: tools/check resumes, and passes only what ran without a sanitizer report"
  ${CMAKE_CURRENT_SOURCE_DIR}/check_test.py)
lint_test("lint: the usual linters report what is planted, in new files only"
  ${CMAKE_CURRENT_SOURCE_DIR}/linters_test.py SLOW)
lint_test("lint: no changed file escapes the record of clang-tidy"
  ${CMAKE_CURRENT_SOURCE_DIR}/linters_test.py
  Linters.test_no_changed_file_escapes_the_record_of_clang_tidy)
if(ROULETTE_GROUPS)
  lint_test("lint: no two sources of a unit share a private function, and secrets are in no unit"
    ${CMAKE_CURRENT_SOURCE_DIR}/unity_test.py ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR})
endif()
lint_test("lint: the manual's links and source paths exist"
  ${CMAKE_CURRENT_SOURCE_DIR}/links_test.py)
lint_test("lint: the manual's experiment files are valid, and its reference is current"
  ${CMAKE_CURRENT_SOURCE_DIR}/manual_keys_test.py)
lint_test("lint: every finding has a template that fits its arguments"
  ${CMAKE_CURRENT_SOURCE_DIR}/wording_test.py)
lint_test("lint: verify_bundle.py is generated from the current modules of the verifier"
  ${CMAKE_CURRENT_SOURCE_DIR}/verifier_source_test.py)
lint_test("lint: the summary of a test run is honest"
  ${CMAKE_CURRENT_SOURCE_DIR}/test_summary_test.py)
lint_test("lint: a Python test that skips is counted as skipped"
  ${CMAKE_CURRENT_SOURCE_DIR}/skips_test.py ${CMAKE_CTEST_COMMAND} ${CMAKE_BINARY_DIR}
  ${ROULETTE_SCRIPT_SKIPPED} ${ROULETTE_SCRIPT_RAN_NOTHING})

if(TARGET roulette AND TARGET roulette-signer AND TARGET roulette-coordinator AND
   TARGET roulette-ledger)
  lint_test("lint: no daemon contains the seeded generator or other code of chaos"
    ${CMAKE_CURRENT_SOURCE_DIR}/daemon_symbols_test.py $<TARGET_FILE:roulette>
    $<TARGET_FILE:roulette-signer> $<TARGET_FILE:roulette-coordinator>
    $<TARGET_FILE:roulette-ledger>)
  if(NOT ROULETTE_MUTANTS)
    lint_test("lint: planted bugs are those of the table, and no released program has one"
      ${CMAKE_CURRENT_SOURCE_DIR}/mutant_names_test.py ${CMAKE_SOURCE_DIR}
      ${CMAKE_BINARY_DIR}/tests/test_mutants $<TARGET_FILE:roulette>
      $<TARGET_FILE:roulette-signer> $<TARGET_FILE:roulette-coordinator>
      $<TARGET_FILE:roulette-ledger>)
  endif()
endif()

set(harness_test ${ROULETTE_PYTHON} ${CMAKE_SOURCE_DIR}/tests/harness/harness_test.py)
launched_test(NAME "lint: a launched test has folders of its own, and keeps them if it fails"
  TIMEOUT 30 COMMAND ${harness_test} Launcher)
launched_test(NAME "lint: a command or fault that no test exercised is reported"
  TIMEOUT 30 COMMAND ${harness_test} Exercised)
launched_test(NAME "lint: ctest has each weight, and a default for a test without one" TIMEOUT 30
  ENVIRONMENT CTEST=${CMAKE_CTEST_COMMAND} BUILD=${CMAKE_BINARY_DIR}
  COMMAND ${harness_test} Weights)
