# Operator keys, the signature over a run's records, and time stamps.
add_library(roulette_chaos_signing STATIC dsse.cpp key_file.cpp operator_key.cpp run_identity.cpp
  time_token.cpp)
target_link_libraries(roulette_chaos_signing PUBLIC roulette_base PRIVATE roulette_runtime
  roulette_crypto nlohmann_json::nlohmann_json OpenSSL::Crypto)
