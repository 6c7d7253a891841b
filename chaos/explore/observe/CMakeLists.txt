# What one operation does, from the records of a run without faults.
chaos_module(folding.cpp hand_overs.cpp observation.cpp passes.cpp point_names.cpp provoked.cpp
  recovery.cpp selection.cpp split_points.cpp traffic.cpp)
