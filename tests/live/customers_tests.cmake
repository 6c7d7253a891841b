# Customers' balances, over HTTP on Bitcoin, and through drivers on anvil.
function(customers_test case name)
  tool_test(NAME "${name}" TIMEOUT 150 ${ARGN} COMMAND customers_test.py ${case})
endfunction()

customers_test(Bitcoin.test_twin "correct balances pass an overdraft attempt, and no forgery does")
customers_test(Bitcoin.test_refund "a refund after a lost answer fails" SLOW)
customers_test(Bitcoin.test_corrected_refund "a refund that is debited again later fails" SLOW)
customers_test(Bitcoin.test_overdraft "two simultaneous orders that overdraw fail" SLOW)
customers_test(Bitcoin.test_interrupted_overdraft
  "a run that is interrupted during an overdraft attempt is inconclusive" SLOW)
customers_test(Bitcoin.test_killed_during_overdraft
  "a run that is killed during an overdraft attempt leaves no process" SLOW)
customers_test(Bitcoin.test_series "a balance that changes between two runs fails" SLOW)
customers_test(Bitcoin.test_wrong_unit "balances in another unit stop a run at its start" SLOW)
customers_test(Drivers.test_twin "balances in ether pass through a driver" SLOW)
customers_test(Drivers.test_free_payment "ether that is not debited fails" SLOW)
customers_test(Drivers.test_unreadable "a balance that cannot be read is no pass" SLOW)
