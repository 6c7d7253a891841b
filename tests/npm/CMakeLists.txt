# The peers from npm are installed by tools/test; without node or the peers this test fails, it is
# not skipped.
find_program(ROULETTE_NODE node)
launched_test(NAME "unit: the judge of transactions reports every planted lie"
  TIMEOUT 24
  COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/judge_transactions_test.mjs)

# Mixed sessions with an unrelated implementation of frost-tr.
add_executable(frost_tr_peer frost_tr_peer.cpp)
target_link_libraries(frost_tr_peer PRIVATE roulette_flags roulette_crypto
  roulette_json)
set_target_properties(frost_tr_peer PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
launched_test(NAME "unit: noble's schnorr_FROST and our frost-tr sign in one session, both ways"
  TIMEOUT 24 SLOW COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/frost_interop_test.mjs
  ENVIRONMENT FROST_TR_PEER=$<TARGET_FILE:frost_tr_peer>)

# A signer written from docs/cluster/protocol.md alone.
launched_test(NAME "unit: a signer written from the protocol's page signs, and refuses by name"
  TIMEOUT 24 SLOW COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/signer_test.mjs)
launched_test(NAME "unit: that signer tells an experiment what it does, and stands still when told"
  TIMEOUT 60
  SLOW COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/signer_in_experiment_test.mjs)

# A bundle's envelope by Sigstore's verifier. tests/unit has the program that makes the bundle.
launched_test(NAME "unit: Sigstore's verifier takes a bundle's envelope, and none that was changed"
  TIMEOUT 24 COMMAND ${ROULETTE_NODE} --test ${CMAKE_CURRENT_SOURCE_DIR}/evidence_test.mjs
  ENVIRONMENT SMALL_BUNDLE=$<TARGET_FILE:small_bundle>)

# `roulette conform signer` on that signer, and on a sample of its defective copies.
function(conform_test words script)
  launched_test(NAME "live: ${words}" TIMEOUT 120 COMMAND ${ROULETTE_PYTHON} ${script} ${ARGN})
endfunction()
conform_test("the JavaScript signer keeps every rule" tests/live/conform_test.py
  Conform.test_javascript SLOW)
conform_test("a signer that keeps the one rule that was asked for is no pass"
  tests/live/conform_test.py Conform.test_one_rule_is_no_pass)
conform_test("signers whose journal may not survive a power loss never keep every rule"
  tests/npm/signer_defects_test.py mapped:first-one renamed-without-folder-sync:first-one
  status-before-sync:first-one journal-elsewhere)
conform_test("signers that break a rule only after a restart or with several inputs are caught"
  tests/npm/signer_defects_test.py nonces-repeat-each-start:first-any
  nonce-for-two-inputs:later-several first-coin-replayed fee-unlimited:first-several)
