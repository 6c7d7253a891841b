# The built-in cluster: its supervisor, its matrix, and more tests of its judge.
roulette_test(NAME test_cluster TIER unit
  SOURCES check_false_records_test.cpp check_rounds_test.cpp supervisor_test.cpp
    supervisor_metrics_test.cpp ports_test.cpp matrix_test.cpp soft_token_right_test.cpp
  LINK roulette_test_runs roulette_signer_token)
