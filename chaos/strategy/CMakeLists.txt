# Series of runs made from one file, and their combined result.
add_library(roulette_chaos_strategy STATIC compare.cpp comparison.cpp comparison_report.cpp
  disturbance.cpp objectives.cpp search.cpp)
target_link_libraries(roulette_chaos_strategy PUBLIC roulette_chaos_experiment roulette_chaos_judge
  PRIVATE roulette_crypto nlohmann_json::nlohmann_json)
