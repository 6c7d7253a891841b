# Operator keys, the signature over a run's records, and time stamps.
chaos_module(dsse.cpp key_file.cpp operator_key.cpp run_identity.cpp time_token.cpp)
