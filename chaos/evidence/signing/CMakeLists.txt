# Operator keys and the signature over a run's records.
add_library(roulette_chaos_signing STATIC dsse.cpp operator_key.cpp run_identity.cpp)
target_link_libraries(roulette_chaos_signing PUBLIC roulette_base PRIVATE roulette_runtime
  roulette_crypto nlohmann_json::nlohmann_json OpenSSL::Crypto)
