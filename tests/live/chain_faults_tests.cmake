# The chain faults, on a real node.
tool_test(NAME "a service that broadcasts the same transaction again passes every chain fault"
  TIMEOUT 200 COMMAND chain_faults_test.py ChainFaults.test_careful_passes)
tool_test(NAME "a service that pays again when a transaction disappears fails"
  TIMEOUT 300 COMMAND chain_faults_test.py ChainFaults.test_careless_pays_twice)
tool_test(NAME "an interrupted chain fault restores the node, and a wrong one is refused"
  TIMEOUT 200 COMMAND chain_faults_test.py ChainFaults.test_interrupted_lag)
tool_test(NAME "a recovery that looks only in the mempool fails when its payment is confirmed"
  TIMEOUT 200 SLOW COMMAND chain_faults_test.py Confirmed.test_pays_twice)
