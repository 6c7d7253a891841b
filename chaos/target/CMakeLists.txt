# What a run and its faults ask of any system under test.
add_library(roulette_chaos_target STATIC victim.cpp)
target_link_libraries(roulette_chaos_target PUBLIC roulette_base)
