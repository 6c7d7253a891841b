# The kill matrix as data: its cells and its report.
chaos_module(matrix.cpp matrix_report.cpp)
