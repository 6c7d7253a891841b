# The parts of a user's system: found, probed, refused.
tool_test(NAME "a container that a kill would remove is refused as a target" TIMEOUT 60
  COMMAND parts_test.py Unsafe.test_containers)
tool_test(NAME "a command that wraps a container is refused as a target" TIMEOUT 60
  COMMAND parts_test.py Unsafe.test_commands)
tool_test(NAME "a command that detaches or exits stops the run at once, and leaves nothing"
  TIMEOUT 60 COMMAND parts_test.py Commands)
tool_test(NAME "addresses, probes, pid files and unit names of parts are read or refused by cause"
  TIMEOUT 90 COMMAND parts_test.py Input)
tool_test(NAME "a dry run finds what would stop a run from starting, and executes nothing"
  TIMEOUT 90 COMMAND parts_test.py DryRun)
tool_test(NAME "a short file gets its node and tap, which end with the tool" TIMEOUT 150
  COMMAND short_file_test.py OwnNode.test_node_lifecycle)
tool_test(NAME "the node of a run takes no folder or cookie of another program" TIMEOUT 90
  COMMAND short_file_test.py OwnNode.test_data_of_others)
tool_test(NAME "a short file fails the careless service and passes the careful one" TIMEOUT 300
  SLOW COMMAND short_file_test.py OwnNode.test_twins)
tool_test(NAME "a short file has steps, a key from a URL and a tap without an address" TIMEOUT 120
  COMMAND short_file_test.py Signer.test_at_tap)
tool_test(NAME "a send through a tap without an address has its server's port" TIMEOUT 120
  SLOW COMMAND short_file_test.py Signer.test_at_send)
tool_test(NAME "the bitcoin-cli that setup fetches talks to the node of roulette node" TIMEOUT 90
  COMMAND parts_test.py Setup)
tool_test(NAME "a service behind an open port is late by its HTTP probe" TIMEOUT 150
  COMMAND parts_ready_test.py HeldPort.test_late_by_http)
tool_test(NAME "a service behind an open port is late by its command probe" TIMEOUT 150
  SLOW COMMAND parts_ready_test.py HeldPort.test_late_by_command)
tool_test(NAME "a quick service behind an open port passes with its readiness proven" TIMEOUT 150
  SLOW COMMAND parts_ready_test.py HeldPort.test_quick_twin)
tool_test(NAME "a run records the files and versions of its parts, or why it cannot" TIMEOUT 150
  COMMAND tested_software_test.py)
tool_test(NAME "a service that dies by itself ends the run early, and is started again" TIMEOUT 200
  SLOW COMMAND system_test.py Payout.test_dies_by_itself)
tool_test(NAME "a run that loses its tap stops at once, and says so" TIMEOUT 150
  SLOW COMMAND system_test.py Payout.test_lost_tap)
