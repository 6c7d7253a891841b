# Tools for a cluster of `roulette up`, which keeps running outside an experiment.
chaos_module(payment.cpp running_cluster.cpp up_status.cpp)
