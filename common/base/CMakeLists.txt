add_library(roulette_base STATIC assert.cpp base64.cpp bytes.cpp result.cpp
  saved_text.cpp strings.cpp utf8.cpp)
target_link_libraries(roulette_base PUBLIC roulette_flags)

# The table of planted bugs; a build without them never links it (tests/sim compiles it once).
if(ROULETTE_MUTANTS)
  target_sources(roulette_base PRIVATE mutants.cpp)
endif()

configure_file(version.h.in ${CMAKE_BINARY_DIR}/generated/common/base/version.h @ONLY)
