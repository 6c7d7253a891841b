# Official test vectors.
roulette_test(NAME test_vectors TIER vectors
  SOURCES bitcoin_test.cpp crypto_bip327_test.cpp crypto_bip445_test.cpp crypto_bips_test.cpp
    crypto_chilldkg_test.cpp crypto_frost_tr_keys_test.cpp crypto_frost_tr_test.cpp
  LINK roulette_bitcoin roulette_crypto roulette_json)
target_compile_definitions(test_vectors PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
