# What a run asks of any workload, and the clients that carry it out.
add_library(roulette_chaos_workload STATIC faulty_client.cpp history_writer.cpp load.cpp
  open_loop.cpp record_writer.cpp response_error.cpp)
target_link_libraries(roulette_chaos_workload PUBLIC roulette_chaos_experiment roulette_chaos_target
  roulette_runtime PRIVATE roulette_chaos_stats roulette_chaos_text nlohmann_json::nlohmann_json)
