# Tools for what keeps running outside an experiment: a cluster of `roulette up`, a regtest node.
chaos_module(payment.cpp regtest_node.cpp running_cluster.cpp up_status.cpp)
