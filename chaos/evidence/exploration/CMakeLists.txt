# The bundle of an exploration, which contains the bundle of each of its runs.
chaos_module(UNIT explore claims.cpp contents.cpp logged_runs.cpp make_exploration_bundle.cpp
  verify_exploration_bundle.cpp)
