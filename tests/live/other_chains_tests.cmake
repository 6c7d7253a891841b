# Payments on anvil, through the EVM chain driver.
function(chain_driver_test case name)
  tool_test(NAME "${name}" TIMEOUT 150 ${ARGN} COMMAND other_chains_test.py ${case})
endfunction()

chain_driver_test(Driver "the EVM driver opens only a development chain, and lists its transfers")
chain_driver_test(Runs.test_ether "payments in ether pass chain faults, and no forgery does")
chain_driver_test(Lies.test_hides_payment_and_balance
  "a chain driver that hides a payment from a tap's transactions is no pass")
chain_driver_test(Lies.test_hides_payment "a chain driver that omits a transfer is no pass" SLOW)
chain_driver_test(Lies.test_hangs "a chain driver that hangs is no pass" SLOW)
chain_driver_test(Lies.test_skips_block "a chain driver that skips a block is no pass" SLOW)
chain_driver_test(Lies.test_malformed "a chain driver with a malformed result is no pass" SLOW)
chain_driver_test(Runs.test_token "payments in a token pass a kill and an orphaned block" SLOW)
chain_driver_test(Runs.test_orphan_paid_again "an orphaned order that gets a new nonce fails" SLOW)
chain_driver_test(Runs.test_token_paid_twice "a token that is paid with a new nonce fails" SLOW)
chain_driver_test(Runs.test_nonce_gap "orders behind a nonce gap are lost" SLOW)
chain_driver_test(Runs.test_a_later_run_pays_an_earlier_order
  "ether for an order of an earlier run fails" SLOW)
chain_driver_test(Runs.test_a_killed_node_is_not_blamed_on_the_service
  "an anvil that loses its blocks leaves a run inconclusive" SLOW)
chain_driver_test(Runs.test_refusals "a run refuses another chain id, and a lag with a driver" SLOW)
chain_driver_test(Runs.test_constant_ecdsa_nonce
  "an EVM payer that signs with one ECDSA nonce fails")
