# The folder of one run, with its event loop and log.
chaos_module(disk_watch.cpp loop_watch.cpp machine_pressure.cpp machine_watch.cpp run_folder.cpp
  stored_experiment.cpp)
