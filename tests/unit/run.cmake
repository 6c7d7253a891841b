# What a run does with whatever stands behind its seams, and how it undoes its faults.
roulette_test(NAME test_run TIER unit
  SOURCES watch_test.cpp run_faults_test.cpp run_load_test.cpp run_machine_watch_test.cpp
    run_stop_test.cpp run_workload_test.cpp run_interruption_test.cpp run_sequence_test.cpp
    undo_audit_log_test.cpp undo_controls_test.cpp undo_node_test.cpp undo_run_end_test.cpp
    undo_targets_test.cpp run_own_delays_test.cpp
  LINK roulette_test_runs)
