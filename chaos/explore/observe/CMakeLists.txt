# What one operation does, from the records of a run without faults, and its sequence diagram.
chaos_module(diagram.cpp folding.cpp hand_overs.cpp irreversible.cpp observation.cpp
  observation_json.cpp passes.cpp point_names.cpp provoked.cpp recovery.cpp selection.cpp
  split_points.cpp traffic.cpp)
