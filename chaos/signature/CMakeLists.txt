# Public keys and signatures of signers that are not ours. Shared by the run and the judge.
add_library(roulette_chaos_signature STATIC encodings.cpp public_key.cpp read_signature.cpp
  test_digest.cpp)
target_link_libraries(roulette_chaos_signature PUBLIC roulette_base
  PRIVATE roulette_crypto OpenSSL::Crypto ${SODIUM_LIBRARY})
