# Sends a workload's operations to a user's system: over HTTP, or through a driver program.
add_library(roulette_chaos_client STATIC driver_client.cpp driver_process.cpp http_steps.cpp
  response_meaning.cpp service_client.cpp)
target_link_libraries(roulette_chaos_client PUBLIC roulette_chaos_experiment roulette_chaos_workload
  roulette_runtime nlohmann_json::nlohmann_json
  PRIVATE roulette_chaos_http roulette_chaos_process roulette_chaos_system roulette_chaos_text)
