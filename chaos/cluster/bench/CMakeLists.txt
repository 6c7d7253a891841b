# Benchmarks of signing and of a whole cluster.
chaos_module(UNIT cluster_series cpu.cpp mock_signer.cpp module_peer.cpp service.cpp signing.cpp
  steps.cpp)
