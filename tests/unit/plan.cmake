roulette_test(NAME test_plan TIER unit SOURCES plan_test.cpp plan_compare_test.cpp matrix_test.cpp
  LINK roulette_chaos)
target_link_libraries(test_plan PRIVATE roulette_json)
roulette_test(NAME test_fault_table TIER unit SOURCES fault_table_test.cpp
  LINK roulette_chaos roulette_json)
target_compile_definitions(test_fault_table PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
roulette_test(NAME test_registry TIER unit SOURCES registry_test.cpp
  LINK roulette_chaos roulette_json)
target_compile_definitions(test_registry PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
