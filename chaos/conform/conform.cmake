# Whether somebody's signer keeps the rules.
add_library(roulette_chaos_conform STATIC conform/conform_files.cpp conform/examiner.cpp
  conform/process_rules.cpp conform/request_rules.cpp conform/signer_process.cpp
  conform/signer_rules.cpp conform/signer_talk.cpp)
target_link_libraries(roulette_chaos_conform PUBLIC roulette_chaos_live roulette_runtime
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire roulette_group_file
  nlohmann_json::nlohmann_json)
