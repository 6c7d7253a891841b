# The live host's building blocks.
roulette_test(NAME test_runtime TIER unit
  SOURCES runtime_clients_file_test.cpp runtime_command_test.cpp runtime_process_test.cpp
    runtime_storage_test.cpp runtime_traffic_test.cpp runtime_tls_test.cpp
  LINK roulette_runtime roulette_clients_file roulette_json OpenSSL::SSL OpenSSL::Crypto
    Threads::Threads)
# forgetful_disk.cpp replaces calls of libc in the whole program.
roulette_test(NAME test_runtime_forced_sync TIER unit
  SOURCES runtime_forced_sync_test.cpp forgetful_disk.cpp
  LINK roulette_runtime)

# What daemons serve and call: HTTP, gRPC, the coordinator's API and its client of the node.
roulette_test(NAME test_daemon TIER unit
  SOURCES runtime_http_test.cpp runtime_grpc_test.cpp runtime_daemon_test.cpp
    coordinator_node_client_test.cpp coordinator_api_test.cpp coordinator_tokens_test.cpp
    coordinator_openapi_test.cpp
  LINK roulette_daemon roulette_coordinator_api roulette_json ${NGHTTP2_LIBRARY} Threads::Threads)
target_include_directories(test_daemon SYSTEM PRIVATE ${VALIJSON_INCLUDE_DIR})
target_compile_definitions(test_daemon PRIVATE
  ROULETTE_OPENAPI="${CMAKE_SOURCE_DIR}/docs/openapi.json")

# Figures, not a test: build it by name.
add_executable(measure_runtime EXCLUDE_FROM_ALL runtime_measure.cpp)
target_link_libraries(measure_runtime PRIVATE roulette_runtime)
