# Network faults at taps, and taps beside remote parts.
tool_test(NAME "a tap cuts, delays and resets connections, loses no byte, and heals by itself"
  TIMEOUT 120 COMMAND tap_network_test.py Connections.test_partition_keeps_every_byte
  Connections.test_one_way Connections.test_black_hole_opens_connections_and_hides_their_end
  Connections.test_delay_keeps_the_order Connections.test_reset Connections.test_heals_by_itself
  Connections.test_server_without_power Connections.test_client_without_power
  Connections.test_refusals)
tool_test(NAME "a careful service passes a partition at a tap" TIMEOUT 200
  SLOW COMMAND tap_network_test.py Runs.test_partition_passes)
tool_test(NAME "a partition at a tap heals when the tool is killed" TIMEOUT 200
  COMMAND tap_network_test.py Runs.test_tool_killed_during_a_cut)
