# Whether a running cluster can pay, for the live page and the status lines.
add_library(roulette_chaos_health STATIC run/cluster_health.cpp run/health_watch.cpp)
target_link_libraries(roulette_chaos_health PUBLIC roulette_chaos_live
  PRIVATE nlohmann_json::nlohmann_json)

# What makes a run: its session, its faults, its clients. Who links it says where the functions of
# system/system_subject.h are: in roulette_chaos_system, which must stand behind it.
add_library(roulette_chaos_run STATIC
  run/api_payer.cpp run/cluster_subject.cpp run/fault_record.cpp run/faults.cpp run/kpi_watch.cpp
  run/load.cpp run/machine_watch.cpp run/preflight.cpp run/run.cpp run/run_end.cpp
  run/run_folder.cpp run/session.cpp run/session_watch.cpp run/stop_rules.cpp run/subjects.cpp)
target_link_libraries(roulette_chaos_run
  PUBLIC roulette_chaos_subject roulette_program_answer roulette_chaos_live roulette_chaos_check
    roulette_chaos_health roulette_chaos_signed roulette_chaos_govern roulette_chaos_plan
    roulette_requests
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json)

# The cells of a live matrix.
add_library(roulette_chaos_cells STATIC run/cell_payments.cpp run/cell_run.cpp
  run/matrix_cluster.cpp)
target_link_libraries(roulette_chaos_cells PUBLIC roulette_chaos_run roulette_chaos_upkeep
  PRIVATE roulette_crypto roulette_bitcoin roulette_wire nlohmann_json::nlohmann_json)
