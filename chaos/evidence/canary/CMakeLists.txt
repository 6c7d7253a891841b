# Continuous mode: one experiment, run in segments that a signed chain links.
chaos_module(canary.cpp canary_folder.cpp canary_metrics.cpp chain.cpp segment_records.cpp
  verify_chain.cpp webhook.cpp)
