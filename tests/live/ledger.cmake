roulette_test(NAME test_ledger_live TIER live
  SOURCES ledger_processes.cpp etcd_cost_test.cpp etcd_log_test.cpp ledger_test.cpp
    ledger_snapshots_test.cpp
  LINK roulette_ledger_log roulette_soft_ecdsa roulette_json)
roulette_test(NAME test_ledger_day_live TIER live TIMEOUT 240
  SOURCES ledger_day_test.cpp ledger_processes.cpp
  LINK roulette_ledger_log roulette_soft_ecdsa roulette_json)
foreach(program test_ledger_live test_ledger_day_live)
  add_dependencies(${program} roulette-ledger)
  target_compile_definitions(${program} PRIVATE
    ROULETTE_ETCD="${ROULETTE_DEPS_DIR}/usr/bin/etcd"
    ROULETTE_LEDGER_BINARY="$<TARGET_FILE:roulette-ledger>")
endforeach()
