# The bundle of an exploration, which contains the bundle of each of its runs.
add_library(roulette_evidence_exploration STATIC claims.cpp contents.cpp make_exploration_bundle.cpp
  verify_exploration_bundle.cpp)
target_link_libraries(roulette_evidence_exploration PUBLIC roulette_chaos_evidence
  roulette_explore_record PRIVATE roulette_explore roulette_explore_observe roulette_runtime
  nlohmann_json::nlohmann_json)
