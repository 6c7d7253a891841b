# The kill matrix on real processes.
chaos_module(UNIT cluster_series cell_payments.cpp cell_run.cpp matrix_cluster.cpp stranger.cpp)
