# From the records of a run to its verdict.
add_library(roulette_chaos_judge STATIC coverage.cpp finding.cpp findings.cpp history.cpp
  history_client.cpp history_events.cpp latency.cpp record_reader.cpp requirements.cpp
  run_journal.cpp stated_verdict.cpp timelines.cpp verdict.cpp verdict_json.cpp verdict_summary.cpp
  whole_records.cpp wording.cpp wording_run.cpp cluster/books.cpp cluster/continuity.cpp
  cluster/history_base.cpp cluster/history_state.cpp cluster/journal_chain.cpp cluster/keys.cpp
  cluster/ledger_model.cpp cluster/lost_shares.cpp cluster/payments.cpp cluster/power_losses.cpp
  cluster/processes.cpp cluster/refusal.cpp cluster/replicas.cpp cluster/restores.cpp
  cluster/signatures.cpp cluster/token_faults.cpp cluster/told.cpp cluster/transactions.cpp
  cluster/trims.cpp cluster/wording_cluster.cpp system/system_coverage.cpp system/system_records.cpp
  system/system_story.cpp system/system_verdict.cpp system/who_was_paid.cpp
  system/wording_system.cpp)
target_link_libraries(roulette_chaos_judge PUBLIC roulette_chaos_experiment roulette_bitcoin PRIVATE
  roulette_crypto roulette_wire nlohmann_json::nlohmann_json)
