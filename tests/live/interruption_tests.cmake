# Ctrl-C while a fault is in effect. tests/unit/run_interruption_test.cpp has every kind of fault.
tool_test(NAME "an interruption ends a delay, a pause and a partition at a tap, and stops the parts"
  TIMEOUT 200 COMMAND interruption_test.py System.test_interrupted)
tool_test(NAME "an interruption ends a pause and a token fault of the cluster" TIMEOUT 150
  COMMAND interruption_test.py Cluster.test_interrupted)
