# The signing workload, on a user's own signer.
chaos_module(digests.cpp first_signature.cpp signer_client.cpp signing_plan.cpp signing_workload.cpp
  slot_conflicts.cpp system_signing.cpp)
