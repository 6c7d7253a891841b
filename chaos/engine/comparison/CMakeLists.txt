# The variants of one experiment, and their metrics side by side. Pure.
chaos_module(compare.cpp comparison.cpp comparison_page.cpp comparison_report.cpp
  system_variants.cpp)
