# The simulated host: the real cores, killed at every effect, in virtual time.
roulette_test(NAME test_sim TIER sim TIMEOUT 300
  SOURCES sim_ceremony_test.cpp sim_story_test.cpp sim_kills_test.cpp sim_seeds_test.cpp
    sim_plants_test.cpp sim_liars_test.cpp sim_provision_test.cpp sim_quarantine_test.cpp
    sim_rules_test.cpp sim_schedule_test.cpp sim_scheme_test.cpp sim_shrink_test.cpp
    sim_rounds_test.cpp sim_trims_test.cpp source_rules.cpp
  LINK roulette_chaos ${ROULETTE_ALLOCATOR})
target_compile_definitions(test_sim PRIVATE ROULETTE_SOURCE_DIR="${CMAKE_SOURCE_DIR}")
roulette_test(NAME test_fan_out TIER sim TIMEOUT 60 SOURCES fan_out_test.cpp LINK roulette_chaos)

# The commands around it, as a user calls them.
function(sim_command_test words case)
  launched_test(NAME "sim: ${words}" TIMEOUT 60 ${ARGN} ENVIRONMENT PYTHONIOENCODING=utf-8
    COMMAND ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/sim_command_test.py SimCommand.${case})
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
sim_command_test("a sweep ends with its minutes" test_minutes SLOW)
sim_command_test("a seed is told alike every time" test_replay)
sim_command_test("a failing schedule shrinks to a file that fails likewise" test_shrink)
sim_command_test("a schedule becomes an experiment, and what cannot is named" test_as_experiment)
sim_command_test("wrong schedule files and flags are refused" test_refusals)
include(matrix.cmake)

# Planted bugs in the suite: what holds one is compiled a second time, for test programs alone, and
# stands before the archives' members of the same names, which are then never linked. A few bugs and
# negative controls are hunted, all by tools/mutants; mutant_names_test.py compares the list.
set(simulator_with_bugs
  chaos/cluster/sim/mutant_hunt.cpp
  chaos/cluster/sim/world_faults.cpp
  chaos/cluster/sim/world_log.cpp
)
set(ledger_with_bugs
  ledger/log/etcd_messages.cpp
)
set(cores_with_bugs
  common/base/mutants.cpp
  common/crypto/dkls/signing.cpp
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
  coordinator/core/signing_rounds.cpp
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
  signer/core/rounds.cpp
  signer/core/signer.cpp
  signer/core/signing.cpp
)
foreach(list simulator_with_bugs ledger_with_bugs cores_with_bugs)
  list(TRANSFORM ${list} PREPEND ${CMAKE_SOURCE_DIR}/)
  set_property(GLOBAL APPEND PROPERTY ROULETTE_WITH_PLANTED_BUGS ${${list}})
endforeach()
# Only its objects are used: from an archive the linker would take some and not others.
add_library(planted_cores STATIC ${cores_with_bugs})
target_link_libraries(planted_cores PUBLIC roulette_signer_core roulette_coordinator_core
  roulette_ledger_core secp256k1)
target_compile_definitions(planted_cores PUBLIC ROULETTE_MUTANTS)
target_compile_options(planted_cores PRIVATE $<$<CONFIG:Release>:-O1>)  # built sooner
set(planted_objects $<TARGET_OBJECTS:planted_cores>)
roulette_test(NAME test_mutants TIER sim TIMEOUT 300
  SOURCES mutants_test.cpp ${simulator_with_bugs}
  LINK ${planted_objects} planted_cores roulette_chaos)

# The live hunt: each released daemon's own objects with the planted ones, in a folder that nothing
# installs. The hunt starts the daemons that lie beside it.
set(planted_folder ${CMAKE_BINARY_DIR}/tests/planted-bugs)
add_executable(planted-hunt planted_hunt.cpp
  ${CMAKE_SOURCE_DIR}/chaos/cluster/sweep/mutants_live.cpp
  ${CMAKE_SOURCE_DIR}/common/base/mutants.cpp)
target_link_libraries(planted-hunt PRIVATE roulette_chaos)
target_compile_definitions(planted-hunt PRIVATE ROULETTE_MUTANTS)
target_compile_options(planted-hunt PRIVATE $<$<CONFIG:Release>:-O1>)
set_target_properties(planted-hunt PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${planted_folder})
set(planted_daemons)
foreach(role signer coordinator ledger)
  add_executable(planted-${role} planted_daemon.cpp ${${role}_with_bugs})
  get_target_property(libraries roulette-${role} LINK_LIBRARIES)
  list(FILTER libraries EXCLUDE REGEX "^::@")  # CMake's notes of where a name is looked up
  target_link_libraries(planted-${role} PRIVATE $<TARGET_OBJECTS:roulette-${role}>
    ${planted_objects} planted_cores ${libraries})
  target_link_options(planted-${role} PRIVATE LINKER:--wrap=main)
  set_target_properties(planted-${role} PROPERTIES OUTPUT_NAME roulette-${role}
    RUNTIME_OUTPUT_DIRECTORY ${planted_folder})
  add_dependencies(planted-${role} roulette-${role})
  add_dependencies(planted-hunt planted-${role})
  list(APPEND planted_daemons $<TARGET_FILE:planted-${role}>)
endforeach()

launched_test(
  NAME "sim: daemons with planted bugs refuse to serve without one, and are not installed"
  TIMEOUT 24 COMMAND ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/planted_daemons_test.py
  ${CMAKE_BINARY_DIR} ${planted_daemons})
function(live_hunt_test words bug)
  launched_test(NAME "live: ${words}" TIMEOUT 100 ${ARGN}
    COMMAND sh -c "exec \"$0\" \"$ROULETTE_TEST_RUNS\" ${bug}" $<TARGET_FILE:planted-hunt>)
endfunction()
live_hunt_test("real signers that release a share before its record is durable are found"
  share-before-durable SLOW)
live_hunt_test("real replicas that append without comparing the head are found" head-not-compared
  SLOW)
live_hunt_test("real signers that restore a threshold ECDSA session are found" sessions-restored)
live_hunt_test("a harmless change stays green while real replicas are killed" control-heartbeat
  SLOW)
