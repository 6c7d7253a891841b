# Runs the benchmarks and writes their tables and JSON.
add_library(roulette_chaos_bench_report STATIC load_report.cpp report.cpp)
target_link_libraries(roulette_chaos_bench_report PUBLIC roulette_chaos_cluster
  nlohmann_json::nlohmann_json PRIVATE roulette_chaos_bench roulette_crypto roulette_one_run)
