# Network faults of parts on hosts.
tool_test(NAME "each network fault of a host takes effect and heals" TIMEOUT 120
  COMMAND host_network_test.py Kinds)
tool_test(NAME "three distant hosts pass a partition" TIMEOUT 120
  SLOW COMMAND host_network_test.py Verdicts)
tool_test(NAME "a partition that misses the traffic of the system is inconclusive" TIMEOUT 120
  COMMAND host_network_test.py Doubts)
tool_test(NAME "a partition of a host heals without the tool and without the agent" TIMEOUT 200
  COMMAND host_network_test.py Safety)
tool_test(NAME "network faults do not separate the parts of one machine" TIMEOUT 30
  COMMAND host_network_test.py Refusals)
