# Carries out the runs of an exploration.
chaos_module(explore_copies.cpp explore_dry_run.cpp explore_folder.cpp explore_strategy.cpp
  observing_script.cpp)
