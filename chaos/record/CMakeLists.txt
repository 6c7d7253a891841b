# The records of a run folder: their fields, and how they are written, read and tailed.
chaos_module(UNIT base cell_result.cpp event_lines.cpp fault_line.cpp field_reader.cpp
  field_writer.cpp flat_fields.cpp growing_file.cpp history_lines.cpp interruption.cpp
  observed_lines.cpp own_delay.cpp record_watch.cpp record_writer.cpp system_files.cpp
  tolerant_reader.cpp)
set_source_files_properties(field_reader.cpp TARGET_DIRECTORY roulette_chaos
  PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O3>)
