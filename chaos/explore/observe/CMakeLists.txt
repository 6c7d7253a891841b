# What one operation does, from the records of a run without faults, and its sequence diagram.
add_library(roulette_explore_observe STATIC observation_json.cpp)
target_link_libraries(roulette_explore_observe PUBLIC roulette_chaos_experiment
  PRIVATE roulette_chaos_text nlohmann_json::nlohmann_json)
