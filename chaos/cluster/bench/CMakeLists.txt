# Benchmarks of signing and of a whole cluster.
chaos_module(cpu.cpp mock_signer.cpp module_peer.cpp service.cpp signing.cpp steps.cpp)
