# The coordinator's machine, by its parts; all share one small world of scripted peers.
roulette_test(NAME test_coordinator TIER unit
  SOURCES coordinator_world.cpp coordinator_clients_test.cpp coordinator_signing_test.cpp
    coordinator_ledger_test.cpp coordinator_chain_test.cpp coordinator_takeover_test.cpp
    coordinator_journal_test.cpp coordinator_news_test.cpp coordinator_node_choice_test.cpp
    coordinator_rest_test.cpp coordinator_seed_links_test.cpp
    coordinator_admission_test.cpp
  LINK roulette_coordinator_core)
