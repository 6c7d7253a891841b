# Experiment files, the registry and the records of a run.
roulette_test(NAME test_plan TIER unit
  SOURCES procedure_test.cpp
    registry_test.cpp json_depth_test.cpp record_lines_test.cpp plan_test.cpp
    plan_compare_test.cpp fault_table_test.cpp system_faults_test.cpp short_form_test.cpp
  LINK roulette_chaos)
target_compile_definitions(test_plan PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
