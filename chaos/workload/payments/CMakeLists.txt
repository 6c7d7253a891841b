# The payment workload.
add_library(roulette_chaos_payments STATIC api_payer.cpp block_hold.cpp http_payer.cpp load.cpp
  node_rpc.cpp open_orders.cpp payment_answer.cpp payment_messages.cpp regtest_chain.cpp)
target_link_libraries(roulette_chaos_payments PUBLIC roulette_chaos_experiment roulette_chaos_http
  roulette_chaos_judge roulette_chaos_cluster roulette_chaos_text roulette_runtime PRIVATE
  roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json)
