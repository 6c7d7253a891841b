# The bundle of a cluster's key ceremonies.
chaos_module(UNIT cluster_operation ceremony_bundle.cpp collect_ceremonies.cpp key_history.cpp
  key_history_json.cpp)
