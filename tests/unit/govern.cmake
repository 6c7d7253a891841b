# Who may run what. The folder made by hand is a library: bundles have its log.
add_library(roulette_test_governed STATIC governed_folder.cpp)
target_link_libraries(roulette_test_governed PUBLIC roulette_flags roulette_chaos)
roulette_test(NAME test_govern TIER unit SOURCES govern_test.cpp
  LINK roulette_test_governed roulette_test_system_run roulette_chaos)
