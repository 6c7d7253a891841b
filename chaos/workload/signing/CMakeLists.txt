# The signing workload, on a user's own signer.
add_library(roulette_chaos_system_signing STATIC digests.cpp first_signature.cpp signer_client.cpp
  signing_workload.cpp slot_conflicts.cpp system_signing.cpp)
target_link_libraries(roulette_chaos_system_signing PUBLIC roulette_chaos_client
  roulette_chaos_signature roulette_chaos_system roulette_chaos_workload
  PRIVATE roulette_crypto nlohmann_json::nlohmann_json)
