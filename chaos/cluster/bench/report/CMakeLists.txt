# Runs the benchmarks and writes their tables and JSON.
chaos_module(UNIT cluster_series load_report.cpp report.cpp)
