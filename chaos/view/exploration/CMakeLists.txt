# An exploration as text, JUnit XML and HTML.
chaos_module(UNIT explore view_html.cpp view_junit.cpp view_text.cpp)
