# Drafts an experiment from what runs on this machine.
add_library(roulette_chaos_discover STATIC bitcoind_settings.cpp
  discovered_draft.cpp running_here.cpp safe_command.cpp system_draft.cpp)
target_link_libraries(roulette_chaos_discover PUBLIC roulette_chaos_experiment roulette_chaos_text
  roulette_runtime PRIVATE roulette_chaos_http roulette_chaos_process nlohmann_json::nlohmann_json)
