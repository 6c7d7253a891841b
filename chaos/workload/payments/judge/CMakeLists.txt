# The checkers of payments by a user's own service. Pure.
chaos_module(system_checkers.cpp system_coverage.cpp system_display.cpp system_records.cpp
  system_story.cpp transaction_nonces.cpp who_was_paid.cpp wording_system.cpp)
