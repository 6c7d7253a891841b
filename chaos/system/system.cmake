# A system that is not ours, under test. The judge is apart: the checkers use it, who run nothing.
add_library(roulette_who_was_paid STATIC system/who_was_paid.cpp)
target_link_libraries(roulette_who_was_paid PUBLIC roulette_base roulette_chaos_finding
  PRIVATE roulette_bitcoin)

add_library(roulette_program_answer STATIC system/held_process.cpp system/program_answer.cpp
  system/quoted_output.cpp)
target_link_libraries(roulette_program_answer PUBLIC roulette_base PRIVATE roulette_chaos_plan)

# HTTP to programs that are not ours. For the tool only: no daemon links libcurl.
find_package(CURL 7.87 REQUIRED)
add_library(roulette_curl_client STATIC system/curl_client.cpp)
target_link_libraries(roulette_curl_client PUBLIC roulette_runtime PRIVATE CURL::libcurl)

# Requests from templates, and what their responses mean. Stop rules use it too.
add_library(roulette_requests STATIC system/payment_answer.cpp system/payment_request.cpp)
target_link_libraries(roulette_requests PUBLIC roulette_curl_client roulette_chaos_plan
  PRIVATE nlohmann_json::nlohmann_json)
target_compile_options(roulette_requests PRIVATE $<$<CONFIG:Release>:-O1>)

add_library(roulette_chaos_system STATIC
  system/block_hold.cpp system/open_orders.cpp system/payment_messages.cpp
  system/container_keeper.cpp system/http_framer.cpp system/http_payer.cpp
  system/left_parts.cpp system/node_rpc.cpp system/part.cpp
  system/recorder.cpp system/regtest_chain.cpp system/rpc_message.cpp system/standing_taps.cpp
  system/start_apart.cpp system/system_subject.cpp system/tap.cpp system/tap_holder.cpp
  system/tap_link.cpp system/unit_keeper.cpp system/which_node.cpp)
target_sources(roulette_chaos_system PRIVATE
  system/process_sockets.cpp system/program_identity.cpp system/sender.cpp system/tap_address.cpp)
find_package(ZLIB REQUIRED)
target_link_libraries(roulette_chaos_system PRIVATE ZLIB::ZLIB)
target_sources(roulette_chaos_system PRIVATE system/kill_hazard.cpp system/readiness.cpp
  system/system_check.cpp)
target_link_libraries(roulette_chaos_system
  PUBLIC roulette_who_was_paid roulette_chaos_subject roulette_chaos_plan roulette_runtime
    roulette_curl_client roulette_requests
  PRIVATE roulette_program_answer roulette_bitcoin nlohmann_json::nlohmann_json Threads::Threads)
