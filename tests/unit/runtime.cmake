# The live host's building blocks. Each program is small so that one change rebuilds little.
roulette_test(NAME test_runtime_process TIER unit SOURCES runtime_process_test.cpp
  LINK roulette_runtime roulette_json)
roulette_test(NAME test_runtime_command TIER unit SOURCES runtime_command_test.cpp
  LINK roulette_runtime)
roulette_test(NAME test_runtime_group_file TIER unit SOURCES runtime_group_file_test.cpp
  LINK roulette_group_file)
roulette_test(NAME test_runtime_clients_file TIER unit SOURCES runtime_clients_file_test.cpp
  LINK roulette_clients_file)
roulette_test(NAME test_runtime_storage TIER unit SOURCES runtime_storage_test.cpp
          runtime_traffic_test.cpp
  LINK roulette_runtime roulette_json OpenSSL::Crypto)
roulette_test(NAME test_runtime_forced_sync TIER unit
  SOURCES runtime_forced_sync_test.cpp forgetful_disk.cpp
  LINK roulette_runtime)
roulette_test(NAME test_runtime_tls TIER unit SOURCES runtime_tls_test.cpp
  LINK roulette_runtime OpenSSL::SSL Threads::Threads)
roulette_test(NAME test_runtime_http TIER unit SOURCES runtime_http_test.cpp
  LINK roulette_runtime Threads::Threads)
roulette_test(NAME test_runtime_grpc TIER unit SOURCES runtime_grpc_test.cpp
  LINK roulette_runtime ${NGHTTP2_LIBRARY} Threads::Threads)

roulette_test(NAME test_runtime_daemon TIER unit SOURCES runtime_daemon_test.cpp
  LINK roulette_daemon)

# Figures, not a test: build it by name.
add_executable(measure_runtime EXCLUDE_FROM_ALL runtime_measure.cpp)
target_link_libraries(measure_runtime PRIVATE roulette_runtime)
