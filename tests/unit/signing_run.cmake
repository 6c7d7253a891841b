# The run side of the signing workload: encodings, the load and the requests for slots.
roulette_test(NAME test_signing_run TIER unit
  SOURCES signature_test.cpp signing_workload_test.cpp
  LINK roulette_chaos roulette_crypto roulette_json)
