# From the records of an observing run to its steps and its diagram.
roulette_test(NAME test_observe TIER unit SOURCES observe_test.cpp
  LINK roulette_chaos roulette_runtime roulette_json)
