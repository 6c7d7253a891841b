# The coordinator: its pure machine (core) and the live host (app).
add_library(roulette_coordinator_core STATIC
  core/broadcast.cpp
  core/ceremony.cpp
  core/chain_watch.cpp
  core/clients.cpp
  core/coordinator.cpp
  core/events.cpp
  core/journal_watch.cpp
  core/ledger_link.cpp
  core/machine.cpp
  core/node_calls.cpp
  core/node_choice.cpp
  core/seed_links.cpp
  core/signer_pool.cpp
  core/signing.cpp
  core/signing_rounds.cpp
  core/takeover.cpp
  core/working_set.cpp)
target_link_libraries(roulette_coordinator_core
  PUBLIC roulette_base roulette_crypto roulette_bitcoin roulette_wire)

# The HTTP API's spelling, without a server, and the node's client: for the daemon, its tests and
# the fuzz targets.
add_library(roulette_coordinator_api STATIC
  app/api.cpp
  app/api_reads.cpp
  app/api_render.cpp
  app/node_client.cpp
  app/routes.cpp
  app/token_file.cpp
  app/tokens.cpp)
target_link_libraries(roulette_coordinator_api
  PUBLIC roulette_coordinator_core roulette_runtime
  PRIVATE roulette_json)

# Served as it stands in the documents.
file(READ ${CMAKE_SOURCE_DIR}/docs/openapi.json OPENAPI)
configure_file(app/openapi_text.h.in
  ${CMAKE_BINARY_DIR}/generated/coordinator/app/openapi_text.h @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${CMAKE_SOURCE_DIR}/docs/openapi.json)

add_executable(roulette-coordinator
  app/coordinator_metrics.cpp
  app/ceremony.cpp
  app/live_coordinator.cpp
  app/main.cpp
  app/settings.cpp)
target_include_directories(roulette-coordinator PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(roulette-coordinator PRIVATE ${ROULETTE_ALLOCATOR})
target_link_libraries(roulette-coordinator PRIVATE
  roulette_coordinator_api roulette_coordinator_core roulette_daemon
  roulette_group_file roulette_clients_file)
