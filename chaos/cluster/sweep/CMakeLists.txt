# Drives the simulator from real processes: sweeps, shrinking, replays, hunts for planted bugs.
chaos_module(carry.cpp shrunk.cpp sweep.cpp)
if(ROULETTE_MUTANTS)
  target_sources(chaos_cluster_sweep PRIVATE mutants.cpp mutants_live.cpp)
endif()
