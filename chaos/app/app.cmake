# One run to its verdict, which tools/run builds before the rest of the tool.
add_library(roulette_one_run STATIC app/governed.cpp app/one_run.cpp app/payment_story.cpp
  app/progress.cpp app/terminal_text.cpp app/told.cpp)
target_link_libraries(roulette_one_run PUBLIC roulette_chaos_run
  PRIVATE nlohmann_json::nlohmann_json)
add_executable(roulette-first-run app/first_run.cpp)
target_link_libraries(roulette-first-run PRIVATE roulette_one_run ${ROULETTE_ALLOCATOR})

add_executable(roulette app/compare.cpp app/conform.cpp app/doctor.cpp app/evidence.cpp
  app/fan_out.cpp app/judge.cpp app/main.cpp app/mutants.cpp
  app/renew.cpp app/replay.cpp app/report.cpp app/reprovision.cpp
  app/run.cpp app/shrunk.cpp app/sim.cpp app/sim_ceremonies.cpp app/tap.cpp app/up.cpp)
target_compile_definitions(roulette PRIVATE ROULETTE_VERSION="${PROJECT_VERSION}")
target_link_libraries(roulette PRIVATE roulette_one_run roulette_chaos_cells roulette_chaos_run
  roulette_chaos_system roulette_chaos_upkeep roulette_chaos_live
  roulette_chaos_conform roulette_chaos_comparison roulette_chaos_check
  roulette_chaos_evidence roulette_chaos_plan roulette_chaos_serve
  roulette_chaos_sim roulette_crypto nlohmann_json::nlohmann_json)
target_sources(roulette PRIVATE app/bench.cpp app/bench_service.cpp app/carry.cpp
  app/client_signature.cpp app/clean.cpp app/deploy.cpp app/deploy_key.cpp app/explain.cpp
  app/container_names.cpp app/discover.cpp app/foreign_commands.cpp app/foreign_plan.cpp
  app/foreign_pods.cpp app/foreign_toolkit.cpp app/import.cpp
  app/govern.cpp app/lever.cpp app/planned.cpp app/dry_run.cpp
  app/init.cpp app/manual.cpp app/nearest.cpp app/node.cpp app/pay.cpp
  app/running_cluster.cpp app/running_here.cpp app/serve.cpp app/setup.cpp app/system_draft.cpp
  app/trace.cpp app/up_status.cpp bench/cpu.cpp
  bench/module_peer.cpp bench/service.cpp bench/signing.cpp bench/steps.cpp)
# The steps' peers are called as they are, and Google Benchmark times them.
find_package(benchmark REQUIRED)
target_link_libraries(roulette PRIVATE benchmark::benchmark secp256k1)
set_source_files_properties(app/doctor.cpp PROPERTIES
  COMPILE_DEFINITIONS ROULETTE_SECP256K1_VERSION="${SECP256K1_VERSION}")
target_link_libraries(roulette PRIVATE ${ROULETTE_ALLOCATOR})
if(ROULETTE_MUTANTS)
  target_sources(roulette PRIVATE app/mutants_live.cpp)
endif()
target_sources(roulette PRIVATE app/bitcoind_settings.cpp app/foreign_script.cpp
  app/safe_command.cpp)
include(app/matrix.cmake)
include(app/several_runs.cmake)
