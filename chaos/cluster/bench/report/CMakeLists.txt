# Runs the benchmarks and writes their tables and JSON.
chaos_module(load_report.cpp report.cpp)
