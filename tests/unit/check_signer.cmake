# The judge of a user's own signer, on runs that are made by hand.
function(signer_judge_test name)
  add_test(NAME "unit: ${name}" COMMAND ${ROULETTE_PYTHON} -B
    ${CMAKE_CURRENT_SOURCE_DIR}/verify_signing_test.py $<TARGET_FILE:roulette> ${ARGN})
  set_tests_properties("unit: ${name}" PROPERTIES LABELS unit TIMEOUT 300)
endfunction()
signer_judge_test("both verifiers find invalid signatures, reused nonces and slots signed twice"
  Signatures Slots NoncesOfPayments)
signer_judge_test("both verifiers find a signer's outages, and judge its probes" Continuity Probes)
signer_judge_test("both verifiers prove disk faults of parts, and refuse forged signing bundles"
  DiskFaults Bundles)
