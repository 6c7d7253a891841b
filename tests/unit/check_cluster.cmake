roulette_test(NAME test_check_cluster TIER unit
  SOURCES check_run.cpp check_false_records_test.cpp check_rounds_test.cpp
  LINK roulette_chaos roulette_soft_ecdsa roulette_signer_core roulette_bitcoin roulette_crypto
    roulette_wire)
target_link_libraries(test_check_cluster PRIVATE roulette_json)
