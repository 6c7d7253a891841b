# Tools for what keeps running outside an experiment: a cluster of `roulette up`, a regtest node.
add_library(roulette_chaos_operate STATIC payment.cpp regtest_node.cpp running_cluster.cpp
  up_status.cpp)
target_link_libraries(roulette_chaos_operate PUBLIC roulette_chaos_cluster roulette_one_run
  PRIVATE roulette_chaos_signing roulette_chaos_text roulette_bitcoin roulette_crypto roulette_wire
  nlohmann_json::nlohmann_json)
