# What a process would find on its disk after a power cut.
add_library(roulette_chaos_power STATIC durable_names.cpp power_watch.cpp unsynced_file.cpp
  write_filter.cpp)
target_link_libraries(roulette_chaos_power PUBLIC roulette_base PRIVATE Threads::Threads)
