# targets of ledger
add_library(roulette_ledger_core STATIC
  core/archive.cpp
  core/books_codec.cpp
  core/chain.cpp
  core/checkpoints.cpp
  core/coins.cpp
  core/command_queue.cpp
  core/digest.cpp
  core/history.cpp
  core/ledger.cpp
  core/lookups.cpp
  core/pages.cpp
  core/proposals.cpp
  core/reads.cpp
  core/snapshot.cpp
  core/snapshots.cpp
  core/state.cpp)
target_link_libraries(roulette_ledger_core PUBLIC
  roulette_base roulette_crypto roulette_bitcoin roulette_wire)

add_library(roulette_ledger_log STATIC
  log/etcd_leader.cpp
  log/etcd_log.cpp
  log/etcd_messages.cpp
  log/etcd_versions.cpp
  log/sqlite_log.cpp)
target_link_libraries(roulette_ledger_log PUBLIC
  roulette_ledger_core roulette_runtime roulette_etcd)

add_executable(roulette-ledger
  app/export.cpp
  app/ledger_metrics.cpp
  app/live_ledger.cpp
  app/main.cpp
  app/settings.cpp
  app/side_thread.cpp
  app/tables.cpp)
target_link_libraries(roulette-ledger PRIVATE ${ROULETTE_ALLOCATOR})
target_include_directories(roulette-ledger PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(roulette-ledger PRIVATE
  roulette_ledger_log roulette_daemon roulette_clients_file)
