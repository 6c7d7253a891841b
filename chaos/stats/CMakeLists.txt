# Statistics of measured values. Pure, and only a header.
add_library(roulette_chaos_stats INTERFACE)
