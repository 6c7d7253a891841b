# The record of an exploration: its verdict, explore.json, and its views.
roulette_test(NAME test_explore_record TIER unit SOURCES explore_record_test.cpp
  LINK roulette_chaos roulette_json)
