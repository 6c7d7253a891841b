# What one operation does, from the records of a run without faults, and its sequence diagram.
chaos_module(diagram.cpp irreversible.cpp observation.cpp observation_json.cpp passes.cpp
  point_names.cpp recovery.cpp selection.cpp traffic.cpp
  folding.cpp hand_overs.cpp provoked.cpp recovery_calls.cpp restarted_processes.cpp
  file_change.cpp split_points.cpp stalls.cpp)
