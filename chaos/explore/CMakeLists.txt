# The exploration of a user's system: which cells there are, which to try next, and what a run
# showed about them.
chaos_module(cell_drafts.cpp checked_cells.cpp doubts.cpp kind_table.cpp network_cells.cpp
  omissions.cpp outcome.cpp places.cpp plan.cpp programs.cpp search.cpp topology.cpp trial_file.cpp
  called_parts.cpp workload_cells.cpp)
chaos_module(cell_source.cpp follow_ups.cpp idle_taps.cpp repairs.cpp run_lessons.cpp untapped.cpp
  longer_pauses.cpp retry_pauses.cpp takeover_steps.cpp untried_calls.cpp)
chaos_module(causes.cpp cell_order.cpp closing.cpp earlier_causes.cpp run_costs.cpp
  search_findings.cpp)
