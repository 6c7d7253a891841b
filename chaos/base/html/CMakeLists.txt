# What all pages share: their markup, their first screen and their style sheet.
chaos_embed(kPageStyle ${PROJECT_SOURCE_DIR}/chaos/evidence/web/report.css)
chaos_module(markup.cpp page.cpp)
