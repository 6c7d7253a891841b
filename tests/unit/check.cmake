# verify_planted_test.py judges again every run that this program judges.
roulette_test(NAME test_check TIER unit
  SOURCES check_money_test.cpp check_process_test.cpp check_signing_test.cpp
          check_verdict_test.cpp check_base_test.cpp check_comparison_test.cpp
          check_token_key_test.cpp check_requirements_test.cpp check_headline_test.cpp
          check_power_loss_test.cpp check_lost_shares_test.cpp check_restores_test.cpp
          check_findings_test.cpp check_list_test.cpp check_cuts_test.cpp check_stalls_test.cpp
          benchmark_test.cpp estimate_test.cpp
  LINK roulette_test_runs ${ROULETTE_ALLOCATOR})
target_compile_definitions(test_check PRIVATE
  ROULETTE_EXPERIMENTS="${CMAKE_SOURCE_DIR}/chaos/experiments")
