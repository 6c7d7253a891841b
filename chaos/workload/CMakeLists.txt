# What a run asks of any workload.
chaos_module(payer.cpp series_files.cpp)
