# The checkers of a user's own signer. Pure.
chaos_module(continuity_rule.cpp cut_rules.cpp probe_rules.cpp quorum_timeline.cpp
  signature_rules.cpp signing_checkers.cpp signing_display.cpp signing_figures.cpp
  signing_records.cpp wording_signing.cpp)
