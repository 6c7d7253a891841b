# Undoing a fault when that fails, happens twice, or is left to the end of the run.
roulette_test(NAME test_undo TIER unit
  SOURCES undo_audit_log_test.cpp undo_controls_test.cpp undo_node_test.cpp undo_run_end_test.cpp
          undo_targets_test.cpp
  LINK roulette_test_chain roulette_test_governed roulette_chaos roulette_json
    Threads::Threads)
