# An exploration as text, JUnit XML and HTML, and the sentences, tables and diagram that they share.
chaos_module(UNIT explore diagram.cpp grid.cpp sentences.cpp view_html.cpp view_junit.cpp
  view_text.cpp)
