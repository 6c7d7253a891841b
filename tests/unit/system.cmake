# Of a system that is not ours: its parts, requests and records.
roulette_test(NAME test_system TIER unit
  SOURCES system_container_test.cpp system_kinds_test.cpp system_part_test.cpp
          system_request_test.cpp system_safety_test.cpp system_tap_test.cpp
          system_verdict_test.cpp system_coverage_test.cpp system_remote_part_test.cpp
          system_waiting_test.cpp system_strength_test.cpp system_off_loop_test.cpp
          canary_segment_test.cpp system_tap_follow_test.cpp system_start_test.cpp
          system_carry_test.cpp system_pods_test.cpp compose_test.cpp system_leaving_test.cpp
          image_upgrade_test.cpp masks_test.cpp compose_data_test.cpp system_sessions_test.cpp
  LINK roulette_test_runs)

# The clients of the payment and signing workloads, and the judge of payments.
roulette_test(NAME test_workloads TIER unit
  SOURCES curl_client_test.cpp payment_answer_test.cpp payment_client_test.cpp
    service_client_test.cpp signature_test.cpp signing_workload_test.cpp client_proof_test.cpp
    system_clients_test.cpp system_doubts_test.cpp system_nonces_test.cpp system_paid_test.cpp
    system_orders_test.cpp system_coins_test.cpp system_series_test.cpp request_load_test.cpp
    system_paid_property_test.cpp system_answer_hold_test.cpp signing_heartbeat_test.cpp
    signing_rounds_test.cpp signing_key_source_test.cpp real_messages_test.cpp
    system_listed_chain_test.cpp system_customers_test.cpp signing_cause_test.cpp
  LINK roulette_test_runs)

# The protocols of taps; and chaos/base: processes, power loss and scratch memory.
find_package(ZLIB REQUIRED)
roulette_test(NAME test_taps TIER unit
  SOURCES held_monitor_test.cpp
    process_spawn_test.cpp power_parts_test.cpp system_tap_points_test.cpp
    system_tap_protocol_test.cpp system_program_test.cpp system_rpc_test.cpp system_sender_test.cpp
    scratch_test.cpp power_watch_test.cpp process_digest_test.cpp tap_errors_test.cpp
    tap_mysql_test.cpp sync_gate_test.cpp socket_diag_test.cpp proc_files_test.cpp
    restart_calls_test.cpp
  LINK roulette_tap_conversations roulette_chaos ZLIB::ZLIB)
target_compile_definitions(test_taps PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
