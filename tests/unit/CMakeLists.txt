# Runs made by hand, for the tests that judge, bundle or show one: of the built-in cluster, of a
# user's system, and a governance folder.
add_library(roulette_test_runs STATIC
  system_chain.cpp system_run.cpp governed_folder.cpp check_run.cpp finished_run.cpp)
target_link_libraries(roulette_test_runs PUBLIC roulette_test_main roulette_chaos
  roulette_soft_ecdsa)

# One fragment per subject, so that two authors do not edit one file.
include(base.cmake)
include(crypto.cmake)
include(runtime.cmake)
include(ledger.cmake)
include(signer.cmake)
include(coordinator.cmake)
include(plan.cmake)
include(run.cmake)
include(explore.cmake)
include(system.cmake)
include(check.cmake)
include(cluster.cmake)
include(evidence.cmake)
include(programme.cmake)
include(serve.cmake)
include(check_signer.cmake)
include(doubts.cmake)
include(hunt.cmake)
