# A user's own system as the system under test.
add_library(roulette_chaos_system STATIC container_keeper.cpp kill_hazard.cpp left_parts.cpp
  part.cpp readiness.cpp recorder.cpp sender.cpp system_check.cpp system_subject.cpp unit_keeper.cpp
  which_node.cpp)
target_link_libraries(roulette_chaos_system PUBLIC roulette_chaos_experiment roulette_chaos_http
  roulette_chaos_judge roulette_chaos_process roulette_chaos_tap roulette_chaos_target
  roulette_chaos_text roulette_chaos_payments roulette_runtime PRIVATE roulette_bitcoin
  nlohmann_json::nlohmann_json Threads::Threads)
