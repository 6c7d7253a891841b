# From the records of a run to its verdict. Each workload brings its checkers. Pure.
chaos_module(claim.cpp client_proof.cpp client_record.cpp conclusion.cpp fault_proof.cpp finding.cpp
  findings.cpp involved_parts.cpp judge.cpp latency.cpp network_cuts.cpp own_system.cpp
  own_system_display.cpp record_reader.cpp request_checkers.cpp run_journal.cpp run_records.cpp
  schedule_check.cpp sequence_rules.cpp stated_verdict.cpp strength.cpp verdict.cpp verdict_json.cpp
  verdict_summary.cpp wording.cpp wording_own_system.cpp wording_run.cpp
  outages.cpp own_delays.cpp payments/payment_metrics.cpp payments/payment_record.cpp deadlines.cpp
  progress.cpp stall_doubt.cpp system_claims.cpp)
