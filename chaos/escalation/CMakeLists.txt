# The steps of an escalation, their objectives and the search among them. Pure.
add_library(roulette_chaos_escalation STATIC disturbance.cpp objectives.cpp search.cpp)
target_link_libraries(roulette_chaos_escalation PUBLIC roulette_chaos_experiment
  roulette_chaos_judge PRIVATE nlohmann_json::nlohmann_json)
