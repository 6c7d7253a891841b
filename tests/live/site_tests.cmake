# Network faults and sites of the built-in cluster.
tool_test(NAME "a cluster at three sites pays under every kind of network fault" TIMEOUT 180
  COMMAND sites_test.py Sites.test_all_kinds)
tool_test(NAME "wrong sites and network faults of a cluster are refused" TIMEOUT 30
  COMMAND sites_test.py Sites.test_refusals)
