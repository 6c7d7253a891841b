# The exploration of a user's system: which cells there are, which to try next, and what a run
# showed about them.
chaos_module(cell_drafts.cpp cell_source.cpp checked_cells.cpp doubts.cpp
  fault_lengths.cpp findings.cpp follow_ups.cpp idle_taps.cpp kind_table.cpp network_cells.cpp
  omissions.cpp outcome.cpp places.cpp plan.cpp programs.cpp results.cpp schedule.cpp topology.cpp
  trial_file.cpp untapped.cpp workload_cells.cpp)
