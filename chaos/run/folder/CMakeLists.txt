# The folder of one run, with its event loop and log.
add_library(roulette_chaos_run_folder STATIC machine_watch.cpp run_folder.cpp)
target_link_libraries(roulette_chaos_run_folder PUBLIC roulette_runtime Threads::Threads)
