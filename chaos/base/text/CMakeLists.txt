# Text that is safe to show, to store and to quote.
chaos_module(cleanup.cpp csv_text.cpp exit_code.cpp followed_operations.cpp junit_text.cpp
  masks.cpp
  message_ids.cpp nearest.cpp quoted_output.cpp secret_text.cpp terminal_text.cpp wrapped_text.cpp
  xml_text.cpp)
