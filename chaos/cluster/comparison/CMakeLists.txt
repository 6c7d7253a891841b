# The cluster's variants for `roulette compare`, and what its records add to their metrics. Pure.
chaos_module(cluster_metrics.cpp scheme_variants.cpp)
