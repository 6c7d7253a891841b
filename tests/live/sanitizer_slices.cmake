# The tests that tools/check runs under sanitizers, beyond the tiers that have no live processes.
# CMake refuses a name that no test has.
function(sanitizer_slice labels)
  list(TRANSFORM ARGN PREPEND "live: ")
  set_property(TEST ${ARGN} APPEND PROPERTY LABELS ${labels})
endfunction()

sanitizer_slice("asan;tsan"
  # The built-in cluster, the judge and evidence
  "a short run under kills ends pass"
  "a run's bundle is signed, holds no secret, and verifies"
  "passed and failed bundles of earlier releases are authentic to both verifiers"
  # Both workloads on a user's system
  "a payout service that broadcasts before it records pays twice, and is found out"
  "a signer's receiver, its leader and a drawn member are paused, and it passes"
  # Taps, power loss, the agent and its network faults
  "a careful service passes a partition at a tap"
  "a power loss and a rollback at a part's fsync are proven"
  "an agent undoes its work on a signal, a bad line or silence"
  "parts on another host are killed and paused by a copied agent"
  "each network fault of a host takes effect and heals")

sanitizer_slice(asan
  "doctored records of a run do not pass"
  "everybody loses power, and no payment is lost"
  "a payout service that records before it broadcasts passes"
  "a service that pays again after a delayed answer fails"
  "taps hold the messages of real PostgreSQL, Redis, WebSocket, gRPC and TLS peers"
  "a tap cuts, delays and resets connections, loses no byte, and heals by itself"
  "both verifiers accept the bundle of an exploration, and refuse forged ones")

sanitizer_slice(tsan
  # The threads of a tap beside a remote part, of the reader of a test key, and of the lever's watch
  "an agent resolves, watches and taps inside a container, and carries connections"
  "a short file has steps, a key from a URL and a tap without an address"
  "a lever pulled without a key during a run is logged, and rm does not release it")

# tsan_test(name program [file | "test case" ...]): these tests, or all, in one process. The name of
# a test case must have no comma.
function(tsan_test name program)
  list(TRANSFORM ARGN REPLACE "^[^ ]+$" "[#\\0_test]~[.]")  # a file's tag adds its hidden tests
  list(JOIN ARGN "," selection)
  launched_test(NAME "tsan: ${name}" TIMEOUT 180
    COMMAND $<TARGET_FILE:${program}> --warn NoAssertions --filenames-as-tags ${selection})
  set_tests_properties("tsan: ${name}" PROPERTIES SKIP_REGULAR_EXPRESSION "skipped: no"
    FAIL_REGULAR_EXPRESSION "No test cases matched")
  add_dependencies(tsan_slice ${program})
endfunction()

# The C++ tests of code that has threads. Only these programs are built with ThreadSanitizer.
if(ROULETTE_SANITIZE STREQUAL thread)
  add_custom_target(tsan_slice)
  add_dependencies(tsan_slice planted-errors roulette roulette-coordinator roulette-ledger
    roulette-signer)
  tsan_test(test_govern test_programme govern)
  tsan_test(test_leader test_plan system_faults)
  tsan_test(test_power test_taps power_watch)
  tsan_test(test_process test_taps process_spawn system_tap_protocol)
  tsan_test(test_run test_run run_faults run_load run_machine_watch run_stop run_workload)
  # Some of these raise SIGINT, fork or change the environment, so each has its own process.
  foreach(file run_interruption run_own_delays undo_audit_log undo_controls undo_run_end
      undo_targets)
    tsan_test(test_${file} test_run ${file})
  endforeach()
  tsan_test(test_scratch test_taps scratch)
  tsan_test(test_signer_token test_signer_token)
  tsan_test(test_snapshot test_ledger_live
    "a snapshot with a flipped bit in the store is named and never loaded")
  tsan_test(test_system test_system)
  tsan_test(test_watch test_run watch)
endif()
