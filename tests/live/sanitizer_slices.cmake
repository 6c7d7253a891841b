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

# The unit tests of code that has threads. Only these programs are built with ThreadSanitizer.
if(ROULETTE_SANITIZE STREQUAL thread)
  set(with_threads test_govern test_power test_process test_run test_scratch test_signer_token
    test_system test_watch)
  foreach(program ${with_threads})
    launched_test(NAME "tsan: ${program}" TIMEOUT 180
      COMMAND $<TARGET_FILE:${program}> --warn NoAssertions)
    set_property(TEST "tsan: ${program}" PROPERTY SKIP_REGULAR_EXPRESSION "skipped: no")
  endforeach()
  add_custom_target(tsan_slice)
  add_dependencies(tsan_slice ${with_threads} planted-errors roulette roulette-coordinator
    roulette-ledger roulette-signer)
endif()
