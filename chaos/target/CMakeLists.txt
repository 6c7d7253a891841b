# What a run asks of any system under test: headers only.
add_library(roulette_chaos_target INTERFACE)
target_link_libraries(roulette_chaos_target INTERFACE roulette_chaos_experiment
  roulette_chaos_power)
