# The files of a run folder: writing them, and reading them while they grow.
chaos_module(cell_result.cpp cluster_watch.cpp growing_file.cpp record_watch.cpp record_writer.cpp)
