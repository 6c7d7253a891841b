roulette_test(NAME test_crypto TIER unit
  SOURCES dkls_setup_test.cpp dkls_signing_test.cpp crypto_chilldkg_test.cpp crypto_frost_test.cpp
    crypto_keys_test.cpp crypto_renewal_test.cpp crypto_scalar_test.cpp crypto_schemes_test.cpp
    crypto_sealed_share_test.cpp runtime_group_file_test.cpp
  LINK roulette_dkls_parties roulette_group_file roulette_soft_ecdsa)

if(NOT ROULETTE_SANITIZE)  # valgrind cannot run a sanitized program
  set(name "unit: signing is constant time under memcheck and a planted leak is found")
  add_test(NAME ${name}
    COMMAND ${CMAKE_SOURCE_DIR}/tools/check-constant-time $<TARGET_FILE:ct_check>)
  set_tests_properties(${name} PROPERTIES LABELS "unit;slow" TIMEOUT 600
    SKIP_RETURN_CODE 77 PROCESSORS ${ROULETTE_ONE_CORE})
endif()

add_library(roulette_dkls_parties STATIC dkls_parties.cpp)
target_link_libraries(roulette_dkls_parties PUBLIC roulette_crypto PRIVATE OpenSSL::Crypto)
# It only calls the library, so optimising it would cost build time and gain nothing.
target_compile_options(roulette_dkls_parties PRIVATE -O0)
