# Starting programs.
roulette_test(NAME test_process TIER unit SOURCES process_spawn_test.cpp
  LINK roulette_chaos_process Threads::Threads)
