# Whether a user's signer keeps the signer's rules.
chaos_module(UNIT cluster_operation conform_files.cpp examiner.cpp process_rules.cpp
  request_rules.cpp signer_process.cpp signer_rules.cpp signer_talk.cpp)
