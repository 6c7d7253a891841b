# Statistics of measured values. Pure, and only headers.
add_library(roulette_chaos_stats INTERFACE)
