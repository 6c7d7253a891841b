# The cluster's variants for `roulette compare`, and what its records add to their metrics. Pure.
chaos_module(UNIT cluster_series cluster_metrics.cpp scheme_variants.cpp)
