# Text that is safe to show, to store and to quote.
add_library(roulette_chaos_text STATIC exit_code.cpp nearest.cpp quoted_output.cpp secret_text.cpp
  terminal_text.cpp xml_text.cpp)
target_link_libraries(roulette_chaos_text PUBLIC roulette_base)
