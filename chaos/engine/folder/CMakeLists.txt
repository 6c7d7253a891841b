# The folder of one run, with its event loop and log.
chaos_module(machine_watch.cpp run_folder.cpp)
