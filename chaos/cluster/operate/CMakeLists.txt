# Tools for a cluster of `roulette up`, which keeps running outside an experiment.
chaos_module(UNIT cluster_operation payment.cpp running_cluster.cpp up_status.cpp)
