# A user's own system as the system under test. process/ has what the kinds of local process share.
chaos_module(address_locks.cpp
  call_watch.cpp connect_redirect.cpp data_copy.cpp data_directory.cpp destination.cpp
  leader.cpp left_parts.cpp off_loop.cpp part.cpp part_control.cpp part_deaths.cpp part_disk.cpp
  part_software.cpp part_victims.cpp places.cpp point_recorder.cpp readiness.cpp
  sender.cpp software_record.cpp start_checks.cpp start_steps.cpp system_check.cpp system_points.cpp
  system_subject.cpp tap_faults.cpp tap_outages.cpp tap_points.cpp beside/named_server.cpp
  beside/older_connections.cpp beside/redirect.cpp beside/remote_sender.cpp beside/socket_owner.cpp
  beside/tap_group.cpp beside/tap_service.cpp beside/untapped_watch.cpp carry/carried_dials.cpp
  carry/carrier.cpp carry/carry_service.cpp carry/connection_watch.cpp carry/inside.cpp
  carry/name_book.cpp carry/name_rules.cpp carry/name_view.cpp carry/relay.cpp
  network/delay_line.cpp network/echo_probe.cpp network/network_map.cpp
  network/network_namespace.cpp network/network_service.cpp network/network_side.cpp
  network/nft_table.cpp network/part_network.cpp network/part_sockets.cpp network/site_distances.cpp
  data_volumes.cpp part_throttle.cpp process/held_monitor.cpp
  process/engine_container.cpp process/kill_hazard.cpp process/process_control.cpp
  process/restarter.cpp process/systemd_unit.cpp session_log.cpp)
