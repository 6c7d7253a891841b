# The peers from npm are installed by tools/test; without node or the peers this test fails, it is
# not skipped.
find_program(ROULETTE_NODE node)
set(judge_test "unit: the judge of transactions reports every planted lie")
add_test(NAME ${judge_test}
  COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/judge_transactions_test.mjs)
set_tests_properties(${judge_test} PROPERTIES LABELS unit TIMEOUT 120)

# Mixed sessions with an unrelated implementation of frost-tr.
add_executable(frost_tr_peer frost_tr_peer.cpp)
target_link_libraries(frost_tr_peer PRIVATE roulette_flags roulette_crypto
  nlohmann_json::nlohmann_json)
set_target_properties(frost_tr_peer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
set(interop_test "unit: noble's schnorr_FROST and our frost-tr sign in one session, both ways")
add_test(NAME ${interop_test}
  COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/frost_interop_test.mjs)
set_tests_properties(${interop_test} PROPERTIES LABELS unit TIMEOUT 120
  ENVIRONMENT FROST_TR_PEER=$<TARGET_FILE:frost_tr_peer>)

# A signer written from docs/PROTOCOL.md alone.
set(signer_test "unit: a signer written from the protocol's page signs, and refuses by name")
add_test(NAME ${signer_test}
  COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/signer_test.mjs)
set_tests_properties(${signer_test} PROPERTIES LABELS unit TIMEOUT 120)
set(told_test "unit: that signer tells an experiment what it does, and stands still when told")
add_test(NAME ${told_test}
  COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/signer_in_experiment_test.mjs)
set_tests_properties(${told_test} PROPERTIES LABELS unit TIMEOUT 300)

# A bundle's envelope by Sigstore's verifier. tests/unit has the program that makes the bundle.
set(evidence_test "unit: Sigstore's verifier takes a bundle's envelope, and none that was changed")
add_test(NAME ${evidence_test}
  COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/evidence_test.mjs)
set_tests_properties(${evidence_test} PROPERTIES LABELS unit TIMEOUT 120
  ENVIRONMENT SMALL_BUNDLE=$<TARGET_FILE:small_bundle>)

# `roulette conform signer` on that signer, and on a sample of its defective copies.
function(conform_test words script)
  add_test(NAME "live: ${words}" COMMAND ${ROULETTE_PYTHON} -B ${script} ${ARGN}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties("live: ${words}" PROPERTIES LABELS live TIMEOUT 600 COST 120
    SKIP_REGULAR_EXPRESSION "${ROULETTE_PYTHON_SKIPPED}"
    ENVIRONMENT ROULETTE=$<TARGET_FILE:roulette>)
endfunction()
conform_test("the JavaScript signer keeps every rule" tests/live/conform_test.py
  Conform.test_javascript)
conform_test("a signer that keeps the one rule that was asked for is no pass"
  tests/live/conform_test.py Conform.test_one_rule_is_no_pass)
conform_test("signers whose journal may not survive a power loss never keep every rule"
  tests/npm/signer_defects_test.py mapped:first-one renamed-without-folder-sync:first-one
  status-before-sync:first-one journal-elsewhere)
conform_test("signers that break a rule only after a restart or with several inputs are caught"
  tests/npm/signer_defects_test.py nonces-repeat-each-start:first-any
  nonce-for-two-inputs:later-several first-coin-replayed fee-unlimited:first-several)
