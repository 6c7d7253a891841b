# What a process would find on its disk after a power cut.
add_library(roulette_chaos_power STATIC power/durable_names.cpp power/power_watch.cpp
  power/unsynced_file.cpp power/write_filter.cpp)
target_link_libraries(roulette_chaos_power PUBLIC roulette_base PRIVATE Threads::Threads)
