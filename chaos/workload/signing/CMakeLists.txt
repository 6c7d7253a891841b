# The signing workload, on a user's own signer. Its checkers, in judge/, are pure.
chaos_embed(kSigningSchema schema.json)
chaos_module(answer_check.cpp digests.cpp earlier_slot.cpp endpoint_rounds.cpp first_signature.cpp
  child_keys.cpp heartbeat_pace.cpp key_source.cpp nonces.cpp series_keys.cpp
  plug_in.cpp probes.cpp series_memory.cpp signer_client.cpp signing_plan.cpp
  signing_watch.cpp signing_workload.cpp slot_conflicts.cpp system_signing.cpp
  explore/signing_cells.cpp
  messages/binding.cpp messages/driver_message.cpp messages/message_plan.cpp
  judge/continuity_rule.cpp judge/cut_rules.cpp judge/earlier_runs.cpp judge/endpoint_rule.cpp
  judge/first_attempts.cpp judge/form_rule.cpp judge/queue_rules.cpp
  judge/probe_rules.cpp judge/quorum_timeline.cpp judge/recovery_rule.cpp judge/request_states.cpp
  judge/signature_rules.cpp judge/signing_cause.cpp judge/signing_checkers.cpp
  judge/quorum_claims.cpp judge/removed_members.cpp judge/session_rules.cpp
  judge/signing_display.cpp
  judge/signing_metrics.cpp judge/signing_records.cpp judge/slot_rule.cpp
  judge/threshold_rule.cpp judge/tool_time.cpp judge/wording_signing.cpp)
