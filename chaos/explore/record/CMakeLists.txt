# The record of an exploration (explore.json).
chaos_module(exploration.cpp exploration_json.cpp grid.cpp)
