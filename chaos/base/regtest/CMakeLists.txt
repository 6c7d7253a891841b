# A Bitcoin node on regtest: finding bitcoind, calling it, and running one with a funded wallet.
chaos_module(bitcoind.cpp node.cpp regtest_node.cpp)
