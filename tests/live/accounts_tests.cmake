# Payout services that harm orders or coins without paying twice in one run, and their twins.
function(account_test case name)
  tool_test(NAME "${name}" TIMEOUT 300 ${ARGN} COMMAND accounts_test.py ${case})
endfunction()

account_test(Orders.test_refuses "a service that refuses most orders after a crash is no pass" SLOW)
account_test(Orders.test_refuses_after_a_sequence "a sequence ends with orders outside its holds"
  SLOW)
account_test(Orders.test_gives_up "a service that gives up more orders than it may fails" SLOW)
account_test(Orders.test_paid_then_failed "a service that takes back its paid fails")
account_test(Orders.test_pays_late "a payment long after its deadline is late, and not lost" SLOW)
account_test(Orders.test_empty_wallet "a service with an empty wallet does not work yet" SLOW)
account_test(Orders.test_refuses_in_outage "a service that refuses while its node is down passes"
  SLOW)
account_test(Coins.test_extra_output "an output from a named wallet to a stranger fails")
account_test(Coins.test_unordered_payment "a payment that nobody ordered fails among other traffic"
  SLOW)
account_test(Coins.test_loses_change "change that goes astray is no pass without a named wallet"
  SLOW)
account_test(Coins.test_high_fee "a fee that soars after a crash is no pass" SLOW)
account_test(Coins.test_fee_above_bound "a fee above max_fee_sat fails" SLOW)
account_test(Coins.test_twin "batches, consolidations, fee bumps and a shared node pass" SLOW)
account_test(Coins.test_named_twin "the same habits pass with a named wallet and a bound on fees"
  SLOW)
account_test(Runs.test_twin "a series of runs that pay only their own orders passes" SLOW)
account_test(Runs.test_exploration "an exploration fails if a run pays an order of an earlier one")
account_test(Runs.test_forgetful_canary
  "both verifiers compare the segments of a canary that has forgotten its orders" SLOW)
