include(CheckIncludeFileCXX)

add_library(roulette_crypto STATIC bip340_scheme.cpp
  chilldkg_coordinator.cpp chilldkg_member.cpp chilldkg_messages.cpp chilldkg_pads.cpp
  chilldkg_recovery.cpp chilldkg_session.cpp dealer.cpp declassify.cpp dkls_scheme.cpp
  ecdsa.cpp ed25519.cpp frost_group.cpp frost_nonce.cpp frost_scheme.cpp frost_sign.cpp
  frost_tr.cpp hash.cpp hsm_scheme.cpp key_proof.cpp musig2.cpp musig2_scheme.cpp
  nonce_reuse.cpp point.cpp polynomial.cpp publish.cpp renewal.cpp scalar.cpp schemes.cpp
  schnorr.cpp sealed_share.cpp signature_form.cpp single_scheme.cpp tagged_schnorr.cpp
  taproot.cpp trial.cpp)
target_link_libraries(roulette_crypto PUBLIC roulette_base
  PRIVATE secp256k1 OpenSSL::Crypto ${SODIUM_LIBRARY})

add_subdirectory(dkls)

# Run by tools/check-constant-time under valgrind. Builds without valgrind/memcheck.h too, and then
# says so when it is run.
add_executable(ct_check ct_check.cpp)
target_link_libraries(ct_check PRIVATE roulette_crypto)
check_include_file_cxx(valgrind/memcheck.h ROULETTE_MEMCHECK_HEADER)
if(ROULETTE_MEMCHECK_HEADER)
  target_sources(ct_check PRIVATE ct_dkls.cpp ct_keys.cpp)
  target_compile_definitions(ct_check PRIVATE ROULETTE_HAVE_MEMCHECK)
endif()
set_target_properties(ct_check PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
