roulette_test(NAME test_ledger_state TIER unit
  SOURCES ledger_state_test.cpp ledger_pages_test.cpp ledger_property_test.cpp
    ledger_growth_test.cpp wire_commands_test.cpp
  LINK roulette_ledger_core roulette_soft_ecdsa)
roulette_test(NAME test_ledger_machine TIER unit
  SOURCES ${CMAKE_SOURCE_DIR}/ledger/app/tables.cpp ledger_machine_test.cpp ledger_wait_test.cpp
    ledger_archive_test.cpp ledger_snapshot_test.cpp ledger_store_test.cpp
    ledger_sqlite_log_test.cpp ledger_tables_test.cpp
  LINK roulette_ledger_log roulette_soft_ecdsa)
set_source_files_properties(${CMAKE_SOURCE_DIR}/ledger/app/tables.cpp PROPERTIES
  UNITY_GROUP tests_unit)
