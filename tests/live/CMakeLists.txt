# Real processes on this machine. One fragment per module, so that two authors do not edit one file.
include(signer.cmake)
include(ledger.cmake)
include(coordinator.cmake)
include(cli_tests.cmake)
include(power_tests.cmake)
include(deploy_tests.cmake)
include(released.cmake)
include(system_tests.cmake)
include(tap_tests.cmake)
include(input_tests.cmake)
include(govern_tests.cmake)
include(package_tests.cmake)
include(parts_tests.cmake)
include(serve_tests.cmake)
include(hidden_bugs_tests.cmake)
include(signer_examples.cmake)
include(any_client_tests.cmake)
include(signer_targets.cmake)
include(chain_faults_tests.cmake)
include(client_faults.cmake)
include(observe_tests.cmake)
include(exploration_bundle.cmake)
include(explore_views_tests.cmake)
include(sequence_tests.cmake)
include(known_bugs_tests.cmake)

# For `tools/test --quick`: a run of the cluster, a bug found in a user's service, old bundles.
set_property(TEST "live: a short run under kills ends pass"
  "live: a payout service that broadcasts before it records pays twice, and is found out"
  "live: a node's wallet that is asked in JSON-RPC 2.0 and pays passes"
  "live: passed and failed bundles of earlier releases are authentic to both verifiers"
  APPEND PROPERTY LABELS quick)
