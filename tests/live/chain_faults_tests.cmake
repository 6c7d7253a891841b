# The chain faults, on a real node.
tool_test(NAME "a service that broadcasts the same transaction again passes every chain fault"
  TIMEOUT 200 COMMAND chain_faults_test.py ChainFaults.test_careful_passes)
tool_test(NAME "a service that pays again when a transaction disappears fails"
  TIMEOUT 300 COMMAND chain_faults_test.py ChainFaults.test_careless_pays_twice)
tool_test(NAME "a service that pays an orphaned order from other coins fails"
  TIMEOUT 200 COMMAND chain_faults_test.py ChainFaults.test_orphan_paid_again)
tool_test(NAME "a service that reports an orphaned order as failed fails"
  TIMEOUT 200 SLOW COMMAND chain_faults_test.py ChainFaults.test_orphan_reported_as_failed)
tool_test(NAME "a service that waits for an orphaned payment fails"
  TIMEOUT 200 SLOW COMMAND chain_faults_test.py ChainFaults.test_orphan_waited_for)
tool_test(NAME "a service that replaces an orphaned payment from the same coins passes"
  TIMEOUT 200 SLOW COMMAND chain_faults_test.py ChainFaults.test_orphan_replaced)
tool_test(NAME "an interrupted chain fault restores the node, and a wrong one is refused"
  TIMEOUT 200 COMMAND chain_faults_test.py ChainFaults.test_interrupted_lag)
tool_test(NAME "a recovery that looks only in the mempool fails when its payment is confirmed"
  TIMEOUT 200 SLOW COMMAND chain_faults_test.py Confirmed.test_pays_twice)
