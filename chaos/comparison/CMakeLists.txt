# The variants of one experiment, and their metrics side by side. Pure.
add_library(roulette_chaos_comparison STATIC compare.cpp comparison.cpp comparison_report.cpp
  system_variants.cpp)
target_link_libraries(roulette_chaos_comparison PUBLIC roulette_chaos_experiment
  roulette_chaos_judge PRIVATE roulette_chaos_stats roulette_crypto nlohmann_json::nlohmann_json)
