# The simulated host: links the cores, never a socket, a clock or a thread.
add_library(roulette_soft_ecdsa STATIC soft_ecdsa.cpp)  # for tests too; no daemon links it
target_link_libraries(roulette_soft_ecdsa PUBLIC roulette_crypto PRIVATE secp256k1)

chaos_module(FAST UNIT sim altered_replicas.cpp ceremony_world.cpp eavesdropper.cpp
  forged_command.cpp forged_request.cpp judge.cpp judge_rounds.cpp lying_clients.cpp
  lying_signers.cpp matrix_runs.cpp narrate.cpp ordered_log.cpp process_table.cpp quick_seeds.cpp
  schedule.cpp schedule_file.cpp schedule_text.cpp seed_run.cpp shrink.cpp stand_in.cpp
  stocked_wallet.cpp story.cpp toy_chain.cpp trace.cpp wallet.cpp world.cpp world_adversaries.cpp
  world_budget.cpp world_coordinators.cpp world_faults.cpp world_forgers.cpp world_log.cpp
  world_network.cpp world_node.cpp world_operator.cpp world_part.cpp world_processes.cpp
  world_replicas.cpp world_signers.cpp world_store.cpp world_windows.cpp world_witness.cpp)
if(ROULETTE_MUTANTS)
  chaos_module(FAST UNIT mutants mutant_hunt.cpp)
endif()
