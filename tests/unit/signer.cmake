# The scenarios and the live tests use this host too.
add_library(roulette_test_signer_host STATIC signer_host.cpp)
target_link_libraries(roulette_test_signer_host PUBLIC roulette_test_main roulette_signer_core)
roulette_test(NAME test_signer TIER unit
  SOURCES signer_lost_share_test.cpp signer_nonce_test.cpp signer_request_test.cpp
    signer_binding_test.cpp signer_gate_test.cpp signer_drain_test.cpp signer_journal_test.cpp
    signer_adversary_test.cpp signer_quarantine_test.cpp signer_founding_test.cpp
    signer_hsm_test.cpp signer_client_test.cpp signer_rounds_test.cpp
  LINK roulette_test_signer_host roulette_soft_ecdsa)
roulette_test(NAME test_signer_token TIER unit
  SOURCES signer_token_test.cpp signer_token_faults_test.cpp signer_token_key_test.cpp
          signer_token_manners_test.cpp
  LINK roulette_signer_token ${CMAKE_DL_LIBS})
add_library(mannered_token MODULE mannered_token.cpp)
target_include_directories(mannered_token SYSTEM PRIVATE ${P11KIT_INCLUDE_DIR})
target_link_libraries(mannered_token PRIVATE roulette_flags ${CMAKE_DL_LIBS})
add_dependencies(test_signer_token faulty_token mannered_token)
target_compile_definitions(test_signer_token PRIVATE
  FAULTY_TOKEN="$<TARGET_FILE:faulty_token>" MANNERED_TOKEN="$<TARGET_FILE:mannered_token>")
target_include_directories(test_signer_token SYSTEM PRIVATE ${P11KIT_INCLUDE_DIR})
