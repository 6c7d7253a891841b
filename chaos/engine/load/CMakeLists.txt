# The clients that carry out a workload, and the history that they write.
chaos_module(faulty_client.cpp history_writer.cpp load.cpp open_loop.cpp)
