# The bundle of a cluster's key ceremonies.
chaos_module(ceremony_bundle.cpp collect_ceremonies.cpp key_history.cpp key_history_json.cpp)
