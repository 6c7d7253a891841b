# What an exploration knows about signing.
chaos_module(signing_cells.cpp)
