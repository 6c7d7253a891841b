# What a run and its faults ask of any system under test.
chaos_module(victim.cpp)
