# What an exploration knows about payments.
chaos_module(broadcasts.cpp payment_cells.cpp payment_follower.cpp)
