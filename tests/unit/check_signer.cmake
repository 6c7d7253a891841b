# The judge of a user's own signer, on runs that are made by hand. python_test: evidence.cmake.
function(signer_judge_test name)
  python_test("unit: ${name}" ${CMAKE_CURRENT_SOURCE_DIR}/verify_signing_test.py
    $<TARGET_FILE:roulette> ${ARGN})
endfunction()
signer_judge_test("both verifiers find invalid signatures, reused nonces and slots signed twice"
  Signatures Slots NoncesOfPayments)
signer_judge_test("both verifiers find a signer's outages, and judge its probes" Continuity Probes)
signer_judge_test("both verifiers prove points and disk faults, and refuse forged signing bundles"
  Points DiskFaults Bundles)
python_test("unit: both verifiers want a control for each refusal of a signer"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_signing_accounts_test.py $<TARGET_FILE:roulette>
  Threshold SlotControls EarlierRuns)
python_test("unit: a signer's URLs and forms, and the tool's own time, are accounted for"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_signing_accounts_test.py $<TARGET_FILE:roulette>
  Recovery Forms OwnTime)
python_test("unit: both verifiers hash real messages, and bind each one to its request"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_messages_test.py $<TARGET_FILE:roulette>)

python_test("unit: both verifiers judge the nonces of a payout service, and one that stays down"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_rules_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette> Payouts)
python_test("unit: both verifiers account for the orders, coins and earlier runs of payouts"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_payout_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)

python_test("unit: both verifiers prove network faults, and excuse only one side of a cut"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_network_test.py $<TARGET_FILE:roulette> Network)
