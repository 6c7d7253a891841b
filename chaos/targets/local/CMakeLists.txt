# Parts that are processes of this machine.
chaos_module(command_keeper.cpp local_keeper.cpp pid_file_keeper.cpp unit_keeper.cpp)
