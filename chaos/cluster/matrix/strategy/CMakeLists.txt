# `roulette matrix`: every cell of the kill matrix, live or simulated.
chaos_module(matrix_sim.cpp matrix_strategy.cpp)
