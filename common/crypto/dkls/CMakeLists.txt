# Threshold ECDSA (docs/cluster/threshold-ecdsa.md).
target_sources(roulette_crypto PRIVATE aggregation.cpp arithmetic.cpp base_ot.cpp channel.cpp
  hashes.cpp multiplication.cpp ot_extension.cpp seed_setup.cpp signing.cpp)
