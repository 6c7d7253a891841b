# Baselines, the breaking point, a year of bundles and post-mortems.
roulette_test(NAME test_programme TIER unit
  SOURCES check_run.cpp finished_run.cpp programme_escalation_test.cpp
          programme_postmortem_test.cpp programme_regression_test.cpp programme_year_test.cpp
  LINK roulette_chaos roulette_test_system_run roulette_signer_core roulette_soft_ecdsa
    roulette_bitcoin roulette_crypto roulette_wire roulette_runtime)
target_link_libraries(test_programme PRIVATE roulette_json)

# python_test() and small_bundle: see evidence.cmake.
python_test("unit: a programme notices each way of making a year look clean"
  ${CMAKE_CURRENT_SOURCE_DIR}/clean_year_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
