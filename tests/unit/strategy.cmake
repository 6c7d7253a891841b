# The loop of every series of runs, and the cells that a series reports.
roulette_test(NAME test_strategy TIER unit SOURCES strategy_test.cpp
  LINK roulette_chaos roulette_json)
roulette_test(NAME test_system_faults TIER unit SOURCES system_faults_test.cpp
  LINK roulette_chaos roulette_json)
