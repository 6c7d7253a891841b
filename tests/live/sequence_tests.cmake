# Many faults in one run.
tool_test(NAME "a sequence with an anchor and a second kill before the port opens passes"
  TIMEOUT 200 SLOW COMMAND sequence_test.py Sequence.test_anchored_sequence_passes)
tool_test(NAME "a sequence ends early at a double payment" TIMEOUT 150
  SLOW COMMAND sequence_test.py Sequence.test_stops_at_double_payment)
