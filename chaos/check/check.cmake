add_library(roulette_chaos_finding STATIC check/finding.cpp check/wording.cpp
  check/wording_cluster.cpp check/wording_run.cpp check/wording_system.cpp)
target_link_libraries(roulette_chaos_finding PUBLIC roulette_base)

add_library(roulette_chaos_check STATIC
  check/books.cpp
  check/continuity.cpp
  check/coverage.cpp
  check/findings.cpp
  check/history.cpp
  check/history_client.cpp
  check/history_events.cpp
  check/history_base.cpp
  check/history_state.cpp
  check/journal_chain.cpp
  check/keys.cpp
  check/latency.cpp
  check/ledger_model.cpp
  check/lost_shares.cpp
  check/payments.cpp
  check/power_losses.cpp
  check/processes.cpp
  check/record_reader.cpp
  check/refusal.cpp
  check/replicas.cpp
  check/requirements.cpp
  check/restores.cpp
  check/trims.cpp
  check/run_journal.cpp
  check/signatures.cpp
  check/stated_verdict.cpp
  check/system_coverage.cpp
  check/system_records.cpp
  check/system_story.cpp
  check/system_verdict.cpp
  check/timelines.cpp
  check/token_faults.cpp
  check/told.cpp
  check/transactions.cpp
  check/verdict.cpp
  check/verdict_json.cpp
  check/verdict_summary.cpp
  check/whole_records.cpp)
target_link_libraries(roulette_chaos_check
  PUBLIC roulette_chaos_finding roulette_chaos_plan roulette_base roulette_bitcoin
  PRIVATE roulette_who_was_paid roulette_crypto roulette_wire nlohmann_json::nlohmann_json)

# Several runs beside each other.
add_library(roulette_chaos_comparison STATIC check/comparison.cpp check/comparison_report.cpp)
target_link_libraries(roulette_chaos_comparison PUBLIC roulette_chaos_check
  PRIVATE roulette_crypto nlohmann_json::nlohmann_json)
