# The kill matrix on real processes.
add_library(roulette_chaos_live_matrix STATIC cell_payments.cpp cell_run.cpp matrix_cluster.cpp
  stranger.cpp)
target_link_libraries(roulette_chaos_live_matrix PUBLIC roulette_chaos_experiment
  roulette_chaos_judge roulette_chaos_matrix roulette_chaos_run roulette_chaos_cluster
  roulette_chaos_payments PRIVATE roulette_crypto roulette_bitcoin roulette_wire
  nlohmann_json::nlohmann_json)
