# The live page's server. The page itself is in web/.
chaos_embed(kTermsScript ${PROJECT_SOURCE_DIR}/chaos/evidence/web/terms.js)
chaos_module(access_control.cpp answers.cpp console.cpp console_rules.cpp console_work.cpp
  experiment_list.cpp exploration_list.cpp file_stamps.cpp first_screens.cpp openapi.cpp
  phase_figures.cpp program.cpp routes.cpp rules.cpp run_json.cpp run_list.cpp run_picture.cpp
  series.cpp viewers.cpp watched_run.cpp work.cpp)
