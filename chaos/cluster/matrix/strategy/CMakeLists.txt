# `roulette matrix`: every cell of the kill matrix, live or simulated.
chaos_module(UNIT cluster_series cell_grid.cpp matrix_sim.cpp matrix_strategy.cpp)
