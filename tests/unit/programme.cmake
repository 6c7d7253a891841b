# What reads verdicts and bundles: governance, programmes, post-mortems and the live page's server.
roulette_test(NAME test_programme TIER unit
  SOURCES govern_test.cpp programme_escalation_test.cpp programme_postmortem_test.cpp
    programme_regression_test.cpp programme_year_test.cpp serve_health_test.cpp
    bundle_limits_test.cpp serve_records_test.cpp serve_picture_test.cpp serve_access_test.cpp
    shown_text_test.cpp programme_retest_keys_test.cpp serve_work_test.cpp
  LINK roulette_test_runs)

# python_test() and small_bundle: see evidence.cmake.
python_test("unit: a programme notices each way of making a year look clean"
  ${CMAKE_CURRENT_SOURCE_DIR}/clean_year_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
python_test("unit: time stamps and their certificates are read in every usual form"
  ${CMAKE_CURRENT_SOURCE_DIR}/time_stamp_forms_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
