# The engine: one experiment from its file to its verdict.
chaos_module(fault_aim.cpp fault_record.cpp fault_sequence.cpp fault_turn.cpp faults.cpp
  kpi_watch.cpp preflight.cpp probe_stages.cpp run.cpp
  run_alarms.cpp run_end.cpp stop_rules.cpp subjects.cpp)
