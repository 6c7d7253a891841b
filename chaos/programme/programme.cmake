add_library(roulette_chaos_programme STATIC
  programme/controls_of_year.cpp
  programme/evidence_run.cpp
  programme/markdown.cpp
  programme/person_name.cpp
  programme/postmortem.cpp
  programme/programme.cpp
  programme/programme_file.cpp
  programme/programme_page.cpp
  programme/regression.cpp
  programme/run_story.cpp
  programme/runbook.cpp)
target_link_libraries(roulette_chaos_programme
  PUBLIC roulette_chaos_check roulette_chaos_evidence roulette_base
  PRIVATE roulette_chaos_comparison roulette_chaos_plan roulette_runtime roulette_crypto
    nlohmann_json::nlohmann_json utf8proc)
