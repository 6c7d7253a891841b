# Of a system that is not ours: who was paid; then its requests, taps, parts and records.
add_library(roulette_test_chain STATIC system_chain.cpp)
target_link_libraries(roulette_test_chain PUBLIC roulette_chaos roulette_bitcoin PRIVATE
  roulette_crypto)
roulette_test(NAME test_who_was_paid TIER unit
  SOURCES system_paid_test.cpp system_paid_property_test.cpp
  LINK roulette_test_chain)
roulette_test(NAME test_payment_client TIER unit
  SOURCES curl_client_test.cpp payment_answer_test.cpp payment_client_test.cpp
  LINK roulette_chaos roulette_json Threads::Threads)
# And a whole run, made by hand, for those who judge and show one.
add_library(roulette_test_system_run STATIC system_run.cpp)
target_link_libraries(roulette_test_system_run PUBLIC roulette_test_chain roulette_chaos PRIVATE
  roulette_flags roulette_json)
roulette_test(NAME test_system TIER unit
  SOURCES system_container_test.cpp system_kinds_test.cpp system_part_test.cpp
          system_request_test.cpp system_safety_test.cpp system_tap_test.cpp
          system_verdict_test.cpp system_coverage_test.cpp system_remote_part_test.cpp
          system_waiting_test.cpp
  LINK roulette_test_system_run roulette_test_chain roulette_chaos roulette_runtime)
target_link_libraries(test_system PRIVATE roulette_json)
find_package(ZLIB REQUIRED)
roulette_test(NAME test_taps TIER unit
  SOURCES system_program_test.cpp system_rpc_test.cpp system_sender_test.cpp
  LINK roulette_chaos ZLIB::ZLIB roulette_json)
target_compile_definitions(test_taps PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
