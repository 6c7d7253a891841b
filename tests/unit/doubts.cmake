# Runs and explorations that show too little to pass, and bundles that were changed.
roulette_test(NAME test_doubts TIER unit
  SOURCES bundle_limits_test.cpp client_proof_test.cpp explore_outcome_test.cpp
          system_clients_test.cpp system_doubts_test.cpp system_nonces_test.cpp
  LINK roulette_chaos roulette_test_system_run roulette_json)
python_test("unit: neither verifier passes a signing run that is unreadable or shows too little"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_signing_doubts_test.py $<TARGET_FILE:roulette>)
python_test("unit: verify refuses a changed bundle although it was signed again"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_resealed_test.py $<TARGET_FILE:roulette>)
python_test("unit: verify notices the removal of a cell of a plug-in's fault"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_resealed_plug_in_test.py $<TARGET_FILE:roulette-toy>)
