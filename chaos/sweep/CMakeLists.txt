# Drives the simulator from real processes: sweeps, shrinking, replays, hunts for planted bugs.
add_library(roulette_chaos_sweep STATIC carry.cpp shrunk.cpp sweep.cpp)
target_link_libraries(roulette_chaos_sweep PUBLIC roulette_chaos_process roulette_chaos_sim
  roulette_chaos_text PRIVATE roulette_chaos_judge roulette_runtime nlohmann_json::nlohmann_json)
if(ROULETTE_MUTANTS)
  target_sources(roulette_chaos_sweep PRIVATE mutants.cpp mutants_live.cpp)
  target_link_libraries(roulette_chaos_sweep PRIVATE roulette_chaos_cluster roulette_one_run)
endif()
