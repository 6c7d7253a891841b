# The loop of every series of runs, and the cells that a series reports.
roulette_test(NAME test_strategy TIER unit SOURCES strategy_test.cpp
  LINK roulette_chaos_strategy nlohmann_json::nlohmann_json)
