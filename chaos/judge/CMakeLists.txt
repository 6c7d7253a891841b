# From the records of a run to its verdict. This folder is the core; payments/ is the workload, and
# cluster/, system/ and signing/ are the lists of checkers. They use the core, never the reverse.
add_library(roulette_chaos_judge STATIC fault_proof.cpp findings.cpp judge.cpp latency.cpp
  record_reader.cpp registry.cpp run_journal.cpp run_records.cpp schedule_check.cpp
  network_cuts.cpp sequence_rules.cpp
  stated_verdict.cpp verdict.cpp verdict_json.cpp verdict_summary.cpp wording.cpp wording_run.cpp
  client_proof.cpp client_record.cpp payments/payment_record.cpp payments/payment_figures.cpp
  cluster/books.cpp cluster/checkers.cpp cluster/cluster_checkers.cpp cluster/cluster_display.cpp
  cluster/continuity.cpp cluster/history.cpp cluster/history_base.cpp cluster/history_events.cpp
  cluster/history_state.cpp cluster/journal_chain.cpp cluster/keys.cpp cluster/latencies.cpp
  cluster/ledger_model.cpp cluster/payments.cpp cluster/processes.cpp
  cluster/refusal.cpp cluster/replicas.cpp cluster/requirements.cpp cluster/restores.cpp
  cluster/rounds.cpp cluster/signatures.cpp cluster/timelines.cpp cluster/token_faults.cpp
  cluster/told.cpp cluster/transactions.cpp cluster/trims.cpp cluster/wording_cluster.cpp
  system/system_checkers.cpp system/system_coverage.cpp system/system_display.cpp
  system/system_records.cpp system/system_story.cpp system/wording_system.cpp
  system/own_system.cpp system/own_system_display.cpp system/transaction_nonces.cpp
  signing/continuity_rule.cpp signing/probe_rules.cpp signing/quorum_timeline.cpp
  signing/signature_rules.cpp signing/signing_checkers.cpp signing/signing_display.cpp
  signing/signing_figures.cpp signing/signing_records.cpp signing/wording_signing.cpp
  signing/cut_rules.cpp)
target_link_libraries(roulette_chaos_judge PUBLIC roulette_chaos_who_was_paid
  roulette_chaos_experiment roulette_chaos_fault roulette_chaos_scratch
  PRIVATE roulette_chaos_signature
  roulette_chaos_records roulette_chaos_stats
  roulette_crypto roulette_wire nlohmann_json::nlohmann_json)
set_source_files_properties(record_reader.cpp PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O3>)

# The terms of a payment, for the programs that write its records, without the rest of the judge.
add_library(roulette_chaos_who_was_paid STATIC finding.cpp system/who_was_paid.cpp)
target_link_libraries(roulette_chaos_who_was_paid PUBLIC roulette_bitcoin)
