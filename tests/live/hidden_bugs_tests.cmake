# Bugs of payout services that fast blocks or a short run would hide, and their correct twins.
function(hidden_bug_test case name)
  tool_test(NAME "${name}" TIMEOUT 150 ${ARGN} COMMAND hidden_bugs_test.py ${case})
endfunction()

hidden_bug_test(Unconfirmed.test_ignores_mempool "a recovery that ignores the mempool pays twice"
  SLOW)
hidden_bug_test(Unconfirmed.test_reads_mempool "a recovery that reads the mempool passes" SLOW)
hidden_bug_test(Unconfirmed.test_pays_stuck_again
  "a service that pays an unconfirmed order again fails" SLOW)
hidden_bug_test(Unconfirmed.test_bumps_fees "a service that bumps the fee instead passes" SLOW)
hidden_bug_test(Unconfirmed.test_confirmed_only
  "a wallet that spends only confirmed change passes while blocks are held" SLOW)
hidden_bug_test(Unconfirmed.test_single_coin
  "a wallet with a single coin passes, and blocks are mined between two holds" SLOW)
hidden_bug_test(Unconfirmed.test_other_miner "blocks of another miner during a hold are no pass"
  SLOW)
hidden_bug_test(Unconfirmed.test_rebroadcasts
  "a fault is not spent on a rebroadcast or on a stranger's payment")
hidden_bug_test(Open.test_fails_for_a_while
  "a paid order that is reported as failed for a while fails")
hidden_bug_test(Open.test_never_closes "orders that stay open make a run inconclusive" SLOW)
hidden_bug_test(Open.test_without_status
  "without a status the headline says that later retries were not observed" SLOW)
hidden_bug_test(Open.test_nothing_works "a run in which no order is accepted stops early" SLOW)
hidden_bug_test(Open.test_point_never_occurs
  "a point that never occurred is reported with those that did" SLOW)
hidden_bug_test(JobQueue.test_late_retry "a BullMQ job that runs again after its lock pays twice"
  SLOW)
hidden_bug_test(JobQueue.test_stored_transaction
  "a BullMQ job that stores its transaction first passes" SLOW)
tool_test(NAME "a service that pays again after a delayed answer fails" TIMEOUT 150
  SLOW COMMAND delay_test.py Delay.test_pays_twice)
tool_test(NAME "a service that sends the same transaction again after a delay passes" TIMEOUT 150
  SLOW COMMAND delay_test.py Delay.test_passes)
tool_test(NAME "a delay without a time, a tap or a message is refused" TIMEOUT 60
  COMMAND delay_test.py Delay.test_refusals)
tool_test(NAME "a delayed request whose server has hung up is no pass" TIMEOUT 150
  COMMAND delay_test.py ClosingNode.test_request_never_arrives)
tool_test(NAME "a kill at the answer of a slow node finds a recovery that pays twice" TIMEOUT 150
  SLOW COMMAND slow_node_test.py SlowNode.test_pays_twice)
tool_test(NAME "a correct service passes a kill at the answer of a slow node" TIMEOUT 150
  SLOW COMMAND slow_node_test.py SlowNode.test_passes)
tool_test(NAME "a kill that is due before the first payment waits for it" TIMEOUT 150
  SLOW COMMAND slow_node_test.py SlowNode.test_early_fault)
