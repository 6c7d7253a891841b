# Files of any size, plain or gzip, read and written in pieces.
chaos_module(file_reader.cpp file_writer.cpp record_file.cpp sync_time.cpp temporary_path.cpp)
