add_library(roulette_signer_core STATIC
  core/ceremony.cpp
  core/durable_state.cpp
  core/founding.cpp
  core/lost_share.cpp
  core/nonce_pool.cpp
  core/outbox.cpp
  core/pair_seeds.cpp
  core/record.cpp
  core/request_check.cpp
  core/rounds.cpp
  core/signer.cpp
  core/signing.cpp)
target_link_libraries(roulette_signer_core PUBLIC
  roulette_base roulette_crypto roulette_bitcoin roulette_wire)

# PKCS#11 by the headers of p11-kit; the module itself is loaded when a signer wants one.
find_path(P11KIT_INCLUDE_DIR p11-kit/pkcs11.h PATH_SUFFIXES p11-kit-1 REQUIRED)
add_library(roulette_signer_token STATIC token/bounded_calls.cpp token/module.cpp token/token.cpp
  token/token_signing.cpp)
target_include_directories(roulette_signer_token SYSTEM PRIVATE ${P11KIT_INCLUDE_DIR})
target_link_libraries(roulette_signer_token PUBLIC roulette_base roulette_crypto
  PRIVATE ${CMAKE_DL_LIBS} Threads::Threads)

add_executable(roulette-signer
  app/ceremony.cpp
  app/journal_records.cpp
  app/key_material.cpp
  app/live_signer.cpp
  app/main.cpp
  app/members.cpp
  app/own_secrets.cpp
  app/provision.cpp
  app/reseal.cpp
  app/restore.cpp
  app/settings.cpp
  app/signer_metrics.cpp
  app/vouch.cpp)
target_include_directories(roulette-signer PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_link_libraries(roulette-signer PRIVATE
  roulette_signer_core roulette_signer_token roulette_daemon
  roulette_runtime roulette_group_file roulette_clients_file roulette_passphrase
  roulette_json)

# These look at a secret's bytes; the others only hand it on (tools/unity.cmake).
set_source_files_properties(app/key_material.cpp token/module.cpp token/token.cpp
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
