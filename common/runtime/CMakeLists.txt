# The live host's building blocks. Beast is in http_server.cpp and http_client.cpp only; asio/ssl
# is in no file (tls_transport.cpp and tls_client.cpp drive OpenSSL themselves). Asio's own sources:
# asio_build.cpp.
find_package(Boost 1.81 REQUIRED)
find_library(PROMETHEUS_CORE_LIBRARY prometheus-cpp-core REQUIRED)
find_library(NGHTTP2_LIBRARY nghttp2 REQUIRED)

# Names only: what plans schedules may know the points without the live host.
add_library(roulette_kill_point_table STATIC kill_point_table.cpp)
target_link_libraries(roulette_kill_point_table PUBLIC roulette_base)

add_library(roulette_runtime STATIC
  asio_build.cpp
  certificates.cpp
  config_file.cpp
  crowding.cpp
  daemon_command.cpp
  durable_file.cpp
  event_log.cpp
  event_loop.cpp
  folder_lock.cpp
  grpc_client.cpp
  http_client.cpp
  http_link.cpp
  http_message.cpp
  http_server.cpp
  http_url.cpp
  journal.cpp
  kill_points.cpp
  metrics.cpp
  planted_bug.cpp
  ports.cpp
  process.cpp
  sqlite.cpp
  tls_client.cpp
  tls_transport.cpp
  traffic.cpp)
# It cannot be in one group with http_client.cpp, and that one shares Beast with http_server.cpp.
set_source_files_properties(grpc_client.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
set_source_files_properties(asio_build.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # Asio itself
target_compile_definitions(roulette_runtime PRIVATE
  BOOST_ASIO_SEPARATE_COMPILATION)
target_link_libraries(roulette_runtime
  PUBLIC roulette_base roulette_kill_point_table
  PRIVATE Boost::headers OpenSSL::SSL OpenSSL::Crypto SQLite::SQLite3 roulette_json
          ${PROMETHEUS_CORE_LIBRARY} ${NGHTTP2_LIBRARY} Threads::Threads)

# The host of the daemons' machines, and what their main()s share.
add_library(roulette_daemon STATIC
  daemon_host.cpp
  daemon_metrics.cpp
  daemon_process.cpp
  daemon_settings.cpp)
target_link_libraries(roulette_daemon PUBLIC roulette_runtime roulette_wire
  PRIVATE roulette_crypto)

# What launcher, signers and coordinators read alike about their group.
add_library(roulette_group_file STATIC group_file.cpp key_proof_file.cpp members_file.cpp
  restore_receipt.cpp)
target_link_libraries(roulette_group_file PUBLIC roulette_base roulette_crypto
  PRIVATE roulette_runtime roulette_bitcoin)

# What signers and coordinators each read about the clients.
add_library(roulette_clients_file STATIC clients_file.cpp)
target_link_libraries(roulette_clients_file PUBLIC roulette_base roulette_wire
  PRIVATE roulette_runtime roulette_bitcoin)

# The passphrases of shares, as signers and the tool read them.
add_library(roulette_passphrase STATIC passphrase.cpp)
target_link_libraries(roulette_passphrase PUBLIC roulette_base)
