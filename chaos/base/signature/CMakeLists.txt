# Public keys, certificates and signatures that others made. Shared by the run and the judge.
chaos_module(certificates.cpp containers.cpp ecdsa_form.cpp encodings.cpp keccak.cpp
  key_forms.cpp public_key.cpp read_signature.cpp signature_json.cpp test_digest.cpp)
