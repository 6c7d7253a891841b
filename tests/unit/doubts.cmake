# Runs that show too little to pass, and bundles that were changed. python_test: evidence.cmake.
python_test("unit: neither verifier passes a signing run that is unreadable or shows too little"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_signing_doubts_test.py $<TARGET_FILE:roulette>)
python_test("unit: verify refuses a changed bundle although it was signed again"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_resealed_test.py $<TARGET_FILE:roulette>)
python_test("unit: both verifiers report what an audit log has and a bundle lacks"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_left_out_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
