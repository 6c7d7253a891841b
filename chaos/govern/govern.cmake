# Who may run what: people, their signed log, the lever. Both who runs and who verifies link it.
add_library(roulette_chaos_govern STATIC govern/audit_log.cpp govern/audited_run.cpp
  govern/chosen_plan.cpp govern/governed_run.cpp
  govern/lever.cpp govern/people.cpp govern/people_change.cpp govern/plan_facts.cpp
  govern/requirement.cpp govern/search_plan.cpp govern/standing.cpp govern/standing_people.cpp)
target_link_libraries(roulette_chaos_govern
  PUBLIC roulette_chaos_plan roulette_crypto nlohmann_json::nlohmann_json
  PRIVATE roulette_runtime Threads::Threads)
