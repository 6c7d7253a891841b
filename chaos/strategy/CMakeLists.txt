# Series of runs made from one file, and their combined result.

# One run to its verdict, which tools/run builds before the rest of the tool. Keep it small.
add_library(roulette_one_run STATIC one_run.cpp progress.cpp)
target_link_libraries(roulette_one_run PUBLIC roulette_chaos_run
  PRIVATE nlohmann_json::nlohmann_json)
target_compile_definitions(roulette_one_run PRIVATE ROULETTE_VERSION="${PROJECT_VERSION}")
set_target_properties(roulette_one_run PROPERTIES ROULETTE_CLUSTER_ONLY TRUE)

add_library(roulette_chaos_strategy STATIC cell_grid.cpp compare_strategy.cpp
  dry_run.cpp escalate_strategy.cpp explore_folder.cpp explore_strategy.cpp matrix_sim.cpp
  matrix_strategy.cpp observing_script.cpp planned.cpp repeat_strategy.cpp strategy.cpp)
target_link_libraries(roulette_chaos_strategy PUBLIC roulette_one_run roulette_chaos_escalation
  roulette_chaos_matrix roulette_explore
  PRIVATE roulette_chaos_comparison roulette_chaos_evidence
  roulette_chaos_live_matrix roulette_chaos_programme roulette_chaos_sim roulette_crypto
  nlohmann_json::nlohmann_json)
