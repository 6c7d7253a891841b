# The variants of one experiment, and their metrics side by side. Pure.
chaos_module(UNIT comparison benchmark.cpp compare.cpp comparison.cpp comparison_page.cpp
  comparison_report.cpp comparison_text.cpp latency_chart.cpp statistics.cpp system_variants.cpp)
