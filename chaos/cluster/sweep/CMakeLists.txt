# Drives the simulator from real processes: sweeps, shrinking, replays, hunts for planted bugs.
chaos_module(UNIT cluster_series carry.cpp shrunk.cpp sweep.cpp)
if(ROULETTE_MUTANTS)
  chaos_module(UNIT mutants mutants.cpp mutants_live.cpp)
endif()
