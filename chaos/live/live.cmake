add_library(roulette_chaos_live STATIC live/binaries.cpp live/ceremony.cpp live/cluster.cpp
  live/cluster_files.cpp live/cluster_folder.cpp live/cluster_victims.cpp
  live/environment.cpp live/export.cpp live/funding.cpp live/guest_signer.cpp live/key_backup.cpp
  live/node.cpp live/own_files.cpp live/reconciliation.cpp live/remote_etcd.cpp
  live/restoration.cpp live/run_identity.cpp live/soft_token.cpp live/spawner.cpp
  live/supervisor.cpp live/supervisor_metrics.cpp live/token_command.cpp live/vouching.cpp)
target_link_libraries(roulette_chaos_live
  PUBLIC roulette_chaos_plan roulette_chaos_power roulette_chaos_subject
    roulette_runtime roulette_etcd roulette_group_file
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json
  OpenSSL::Crypto Threads::Threads)

# What is done to a cluster that stays, and who plays a coordinator in a matrix. No run needs it.
add_library(roulette_chaos_upkeep STATIC live/deployed_key.cpp live/deployment.cpp
  live/new_member.cpp live/process_of_folder.cpp live/renewal.cpp live/reprovision.cpp
  live/share_seal.cpp live/stranger.cpp)
target_link_libraries(roulette_chaos_upkeep PUBLIC roulette_chaos_live roulette_passphrase
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json
  OpenSSL::Crypto)
