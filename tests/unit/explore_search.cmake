# The plan of an exploration, its search, and the files that it derives.
roulette_test(NAME test_explore_search TIER unit
  SOURCES explore_coverage_test.cpp explore_search_test.cpp
  LINK roulette_chaos roulette_json)
