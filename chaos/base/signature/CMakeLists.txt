# Public keys and signatures of signers that are not ours. Shared by the run and the judge.
chaos_module(encodings.cpp public_key.cpp read_signature.cpp test_digest.cpp)
