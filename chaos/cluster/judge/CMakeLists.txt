# The checkers of the built-in cluster. Pure.
chaos_module(books.cpp checkers.cpp cluster_checkers.cpp cluster_display.cpp continuity.cpp
  history.cpp history_base.cpp history_events.cpp history_state.cpp journal_chain.cpp keys.cpp
  latencies.cpp ledger_model.cpp payments.cpp processes.cpp refusal.cpp replicas.cpp restores.cpp
  rounds.cpp signatures.cpp timelines.cpp token_faults.cpp told.cpp transactions.cpp trims.cpp
  wording_cluster.cpp unfinished.cpp)
