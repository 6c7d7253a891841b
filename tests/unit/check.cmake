roulette_test(NAME test_check TIER unit
  SOURCES check_run.cpp check_money_test.cpp check_process_test.cpp check_signing_test.cpp
          check_verdict_test.cpp check_base_test.cpp check_comparison_test.cpp
          check_token_key_test.cpp check_requirements_test.cpp check_headline_test.cpp
          check_power_loss_test.cpp check_lost_shares_test.cpp check_restores_test.cpp
          check_findings_test.cpp check_list_test.cpp check_cuts_test.cpp
  LINK roulette_chaos roulette_soft_ecdsa roulette_signer_core roulette_bitcoin roulette_crypto
    roulette_wire)
target_link_libraries(test_check PRIVATE roulette_json)
target_compile_definitions(test_check PRIVATE
  ROULETTE_EXPERIMENTS="${CMAKE_SOURCE_DIR}/chaos/experiments")
roulette_test(NAME test_scratch TIER unit SOURCES scratch_test.cpp
  LINK roulette_chaos)
