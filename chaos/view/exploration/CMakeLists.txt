# An exploration as text, JUnit XML and HTML.
set(style ${PROJECT_SOURCE_DIR}/chaos/evidence/web/report.css)
file(READ ${style} REPORT_STYLE)
file(READ report.css EXPLORATION_STYLE)
configure_file(report_style.h.in
  ${CMAKE_BINARY_DIR}/generated/chaos/view/exploration/report_style.h @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${style} report.css)

chaos_module(UNIT explore view_html.cpp view_junit.cpp view_text.cpp)
