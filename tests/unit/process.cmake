# Starting programs, and the seam between a tap and its protocols.
roulette_test(NAME test_process TIER unit
  SOURCES process_spawn_test.cpp system_tap_protocol_test.cpp
  LINK roulette_chaos Threads::Threads)
