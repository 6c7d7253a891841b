# Parts on other hosts, over a real sshd.
tool_test(NAME "parts on another host are killed and paused by a copied agent" TIMEOUT 120
  COMMAND hosts_test.py Faults)
tool_test(NAME "unknown host keys and architectures are refused, and a dry run starts no part"
  TIMEOUT 90 COMMAND hosts_test.py Refusals)
tool_test(NAME "a killed tool or agent leaves nothing on a host, and cannot pass" TIMEOUT 150
  COMMAND hosts_test.py Crashes)
tool_test(NAME "an agent undoes its work on a signal, a bad line or silence" TIMEOUT 60
  COMMAND agent_lease_test.py Lease)
tool_test(NAME "an agent resolves, watches and taps inside a container, and carries connections"
  TIMEOUT 60 COMMAND agent_inside_test.py)
