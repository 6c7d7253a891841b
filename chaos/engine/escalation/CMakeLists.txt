# The steps of an escalation, their objectives and the search among them. Pure.
chaos_module(disturbance.cpp objectives.cpp search.cpp)
