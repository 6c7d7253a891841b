# Whether a user's signer keeps the signer's rules.
add_library(roulette_chaos_conform STATIC conform_files.cpp examiner.cpp process_rules.cpp
  request_rules.cpp signer_process.cpp signer_rules.cpp signer_talk.cpp)
target_link_libraries(roulette_chaos_conform PUBLIC roulette_chaos_cluster roulette_runtime PRIVATE
  roulette_crypto roulette_bitcoin roulette_wire roulette_group_file nlohmann_json::nlohmann_json)
