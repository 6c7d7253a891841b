# The record of an exploration (explore.json).
chaos_module(cell_labels.cpp cell_rule.cpp exploration.cpp exploration_json.cpp)
