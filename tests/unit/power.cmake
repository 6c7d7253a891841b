# What a process that never synced loses with the power.
roulette_test(NAME test_power TIER unit SOURCES power_watch_test.cpp
  LINK roulette_chaos roulette_runtime Threads::Threads)
# The same for the parts of a user's system, and the points at their system calls.
roulette_test(NAME test_power_parts TIER unit SOURCES power_parts_test.cpp
  LINK roulette_chaos roulette_json)
