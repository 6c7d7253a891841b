# The kill matrix as data: its cells and its report.
chaos_module(UNIT cluster_series matrix.cpp matrix_report.cpp)
