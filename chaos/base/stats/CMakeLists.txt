# Quantiles, histograms, and estimates with their uncertainty.
chaos_module(UNIT stats estimate.cpp)
