# The proxy that holds and drops messages.
find_package(ZLIB REQUIRED)
add_library(roulette_chaos_tap STATIC http_framer.cpp http_protocol.cpp rpc_message.cpp
  standing_taps.cpp tap.cpp tap_address.cpp tap_holder.cpp tap_link.cpp tap_protocol.cpp)
target_link_libraries(roulette_chaos_tap PUBLIC roulette_chaos_experiment roulette_chaos_process
  roulette_runtime PRIVATE nlohmann_json::nlohmann_json ZLIB::ZLIB)
