# The exploration of a user's system: which cells there are, which to try next, and what a run
# showed about them.
chaos_module(checked_cells.cpp network_cells.cpp omissions.cpp outcome.cpp places.cpp plan.cpp
  programs.cpp search.cpp trial_file.cpp)
