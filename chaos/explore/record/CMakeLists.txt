# The record of an exploration (explore.json) and its views: text, JUnit XML and HTML.
set(style ${PROJECT_SOURCE_DIR}/chaos/evidence/web/report.css)
file(READ ${style} REPORT_STYLE)
file(READ report.css EXPLORATION_STYLE)
configure_file(report_style.h.in
  ${CMAKE_BINARY_DIR}/generated/chaos/explore/record/report_style.h @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${style} report.css)

add_library(roulette_explore_record STATIC exploration.cpp exploration_json.cpp grid.cpp
  view_html.cpp view_junit.cpp view_text.cpp)
target_link_libraries(roulette_explore_record PUBLIC roulette_chaos_judge roulette_chaos_matrix
  roulette_explore_observe PRIVATE roulette_chaos_text roulette_runtime
  nlohmann_json::nlohmann_json)
target_include_directories(roulette_explore_record PRIVATE ${CMAKE_BINARY_DIR}/generated)
