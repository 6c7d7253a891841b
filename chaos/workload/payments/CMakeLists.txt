# The payment workload: on the built-in cluster, and on a user's own system.
add_library(roulette_chaos_payments STATIC api_payer.cpp cluster_payments.cpp payer.cpp)
target_link_libraries(roulette_chaos_payments PUBLIC roulette_chaos_workload roulette_chaos_cluster
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json)
add_library(roulette_chaos_system_payments STATIC block_hold.cpp chain_fault_queue.cpp
  kept_chain.cpp node_controls.cpp node_fault.cpp node_rpc.cpp
  open_orders.cpp order_outcomes.cpp payment_answer.cpp recorder.cpp regtest_chain.cpp
  service_payer.cpp system_payments.cpp which_node.cpp)
target_link_libraries(roulette_chaos_system_payments PUBLIC roulette_chaos_payments
  roulette_chaos_system roulette_chaos_client roulette_chaos_http roulette_chaos_judge
  roulette_chaos_text
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json)
