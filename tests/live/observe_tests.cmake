# The run without faults that an exploration starts with.
tool_test(NAME "an exploration observes the steps of a payment, with their parts" TIMEOUT 300
  SLOW COMMAND observe_test.py Observe.test_payment)
tool_test(NAME "a part that cannot be intercepted is observed without its calls" TIMEOUT 300
  COMMAND observe_test.py Observe.test_not_intercepted)
