# The simulated host: the real cores, killed at every effect, in virtual time.
roulette_test(NAME test_sim TIER sim TIMEOUT 300
  SOURCES sim_ceremony_test.cpp sim_story_test.cpp sim_kills_test.cpp sim_seeds_test.cpp
    sim_plants_test.cpp sim_liars_test.cpp sim_provision_test.cpp sim_quarantine_test.cpp
    sim_rules_test.cpp sim_schedule_test.cpp sim_scheme_test.cpp sim_shrink_test.cpp
    sim_trims_test.cpp source_rules.cpp
  LINK roulette_chaos_sim)
target_compile_definitions(test_sim PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
roulette_test(NAME test_fan_out TIER sim TIMEOUT 60
  SOURCES fan_out_test.cpp ${CMAKE_SOURCE_DIR}/chaos/app/fan_out.cpp
  LINK roulette_base)

# The commands around it, as a user calls them.
set(sim_environment ROULETTE=$<TARGET_FILE:roulette>
  ROULETTE_TEST_RUNS=${CMAKE_BINARY_DIR}/sim-runs PYTHONDONTWRITEBYTECODE=1
  PYTHONIOENCODING=utf-8)
function(sim_command_test words case)
  add_test(NAME "sim: ${words}"
    COMMAND ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sim_command_test.py SimCommand.${case}
    WORKING_DIRECTORY ${CMAKE_SOURCE_DIR})
  set_tests_properties("sim: ${words}" PROPERTIES LABELS sim TIMEOUT 300
    ENVIRONMENT "${sim_environment}" SKIP_REGULAR_EXPRESSION "${ROULETTE_PYTHON_SKIPPED}")
endfunction()
sim_command_test("a sweep adds up alike for any number of jobs, and each seed runs alike twice"
  test_jobs)
sim_command_test("an interrupted sweep is inconclusive" test_interrupted)
sim_command_test("a sweep whose whole process group is stopped blames nobody" test_group_stopped)
sim_command_test("a child that is killed fails the sweep, without a file that does not fail"
  test_child_killed)
sim_command_test("a child of the simulated matrix that is killed fails its point by name"
  test_matrix_child_killed)
sim_command_test("a matrix of points that do not exist is refused and leaves no folder"
  test_matrix_of_no_point_leaves_nothing)
sim_command_test("a report that cannot be written is no pass" test_stdout_full)
sim_command_test("a sweep ends with its minutes" test_minutes)
sim_command_test("a seed is told alike every time" test_replay)
sim_command_test("a failing schedule shrinks to a file that fails likewise" test_shrink)
sim_command_test("a schedule becomes an experiment, and what cannot is named" test_as_experiment)
sim_command_test("wrong schedule files and flags are refused" test_refusals)
include(matrix.cmake)

# Planted bugs in the suite: what holds one is compiled a second time, into this program alone, and
# stands before the archives' members of the same names, which are then never linked. A few bugs and
# a negative control are hunted, all by tools/mutants; mutant_names_test.py compares the list.
set(with_planted_bugs
  common/base/mutants.cpp
  chaos/sim/mutant_hunt.cpp
  chaos/sim/world_faults.cpp
  chaos/sim/world_log.cpp
  common/crypto/ecdsa.cpp
  common/crypto/musig2_scheme.cpp
  common/crypto/renewal.cpp
  common/crypto/trial.cpp
  coordinator/core/broadcast.cpp
  coordinator/core/ceremony.cpp
  coordinator/core/events.cpp
  coordinator/core/ledger_link.cpp
  coordinator/core/machine.cpp
  coordinator/core/signer_pool.cpp
  coordinator/core/signing.cpp
  coordinator/core/takeover.cpp
  ledger/core/books_codec.cpp
  ledger/core/chain.cpp
  ledger/core/checkpoints.cpp
  ledger/core/coins.cpp
  ledger/core/digest.cpp
  ledger/core/ledger.cpp
  ledger/core/proposals.cpp
  ledger/core/reads.cpp
  ledger/core/snapshots.cpp
  ledger/core/state.cpp
  signer/core/ceremony.cpp
  signer/core/durable_state.cpp
  signer/core/founding.cpp
  signer/core/nonce_pool.cpp
  signer/core/outbox.cpp
  signer/core/request_check.cpp
  signer/core/signer.cpp
  signer/core/signing.cpp
)
list(TRANSFORM with_planted_bugs PREPEND ${CMAKE_SOURCE_DIR}/)
set_property(GLOBAL PROPERTY ROULETTE_WITH_PLANTED_BUGS ${with_planted_bugs})
roulette_test(NAME test_mutants TIER sim TIMEOUT 300
  SOURCES mutants_test.cpp ${with_planted_bugs}
  LINK roulette_chaos_sim secp256k1)
target_compile_definitions(test_mutants PRIVATE ROULETTE_MUTANTS)
