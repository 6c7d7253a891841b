# Many faults in one run.
roulette_test(NAME test_sequence TIER unit SOURCES run_sequence_test.cpp
  LINK roulette_chaos roulette_json)
