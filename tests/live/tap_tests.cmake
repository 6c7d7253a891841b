# Replicas, senders and taps.
tool_test(NAME "careless replicas do not pass by a kill of the idle one" TIMEOUT 200
  COMMAND replicas_test.py Replicas.test_idle_replica)
tool_test(NAME "a named replica is killed at a message of its own, and pays twice" TIMEOUT 200
  SLOW COMMAND replicas_test.py Replicas.test_named_replica)
tool_test(NAME "the sender of a message is found behind a proxy and killed" TIMEOUT 200
  SLOW COMMAND replicas_test.py Replicas.test_sender_behind_proxy)
tool_test(NAME "careful replicas pass, also beside a tap without traffic" TIMEOUT 200
  SLOW COMMAND replicas_test.py Replicas.test_careful)
tool_test(NAME "a kill of another instance counts where the file intends it" TIMEOUT 200
  SLOW COMMAND replicas_test.py Replicas.test_intended)
tool_test(NAME "explore finds an expired lock behind a sticky load balancer" TIMEOUT 900
  SLOW COMMAND explore_takeover_test.py StickyReplicas.test_expired_lock)
tool_test(NAME "a pass names absences that are too short for a sticky load balancer to fail over"
  TIMEOUT 600 SLOW COMMAND explore_takeover_test.py StickyReplicas.test_named)
tool_test(NAME "explore finds the stale write of a signer's replica after a slow failover"
  TIMEOUT 600 SLOW COMMAND explore_takeover_test.py StickySentries.test_stale_write)
tool_test(NAME "explore passes a signer's replicas once a slow failover has happened in a pause"
  TIMEOUT 600 SLOW COMMAND explore_takeover_test.py StickySentries.test_correct)
tool_test(NAME "a Redis command is a point, and a point that never occurs lists those that did"
  TIMEOUT 200 SLOW COMMAND replicas_test.py Replicas.test_redis)
tool_test(NAME "a tap on localhost serves IPv4 and IPv6" TIMEOUT 30
  COMMAND tap_test.py Taps.test_localhost)
tool_test(NAME "a tap takes hundreds of connections, and reports its limit" TIMEOUT 30
  COMMAND tap_test.py Taps.test_many_connections Taps.test_limit)
tool_test(NAME "a tap limits the memory of all its connections together" TIMEOUT 200
  COMMAND tap_test.py Taps.test_memory_limit)
tool_test(NAME "a dry run finds a tap that cannot start, and one of an older version" TIMEOUT 30
  COMMAND tap_test.py Taps.test_dry_run Taps.test_older_tap)
tool_test(NAME "taps hold the messages of real PostgreSQL, Redis, WebSocket, gRPC and TLS peers"
  TIMEOUT 60 COMMAND tap_protocols_test.py Protocols.test_peers)
tool_test(NAME "a careful service passes a rejected broadcast and two error answers" TIMEOUT 200
  COMMAND error_answers_test.py ErrorAnswers.test_careful_passes)
tool_test(NAME "a careless service pays twice after a gateway's error" TIMEOUT 200
  SLOW COMMAND error_answers_test.py ErrorAnswers.test_careless_pays_twice)
tool_test(NAME "a tap holds the messages of a real MariaDB server and three real clients"
  TIMEOUT 120 SLOW COMMAND tap_protocols_test.py Protocols.test_mariadb)
tool_test(NAME "a tap holds the messages of a real MySQL server and three real clients"
  TIMEOUT 180 SLOW COMMAND tap_protocols_test.py Protocols.test_mysql)
tool_test(NAME "a careless service that is killed before the answer to COMMIT pays twice"
  TIMEOUT 200 SLOW COMMAND tap_protocols_test.py Protocols.test_careless)
tool_test(NAME "a careful service that is killed before the answer to COMMIT passes" TIMEOUT 200
  SLOW COMMAND tap_protocols_test.py Protocols.test_careful)
tool_test(NAME "an idle service does not pass for one behind a reverse tunnel" TIMEOUT 200
  COMMAND tunnels_test.py Tunnels.test_reverse_tunnel)
tool_test(NAME "an idle service does not pass for one behind a tunnel that carries the load"
  TIMEOUT 200 SLOW COMMAND tunnels_test.py Tunnels.test_tunnel_that_also_carries_the_load)
tool_test(NAME "an idle service does not pass for one behind a relay that is a part" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_relay_that_is_a_part)
tool_test(NAME "an idle service does not pass for one that gets the tapped requests" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_tap_before_a_relay_and_a_tunnel)
tool_test(NAME "an idle service does not pass for one behind a relay and a tunnel" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_relay_behind_a_tunnel)
tool_test(NAME "an idle service does not pass for one behind an unknown tunnel" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_unknown_tunnel_that_is_a_part)
tool_test(NAME "an idle service does not pass for one behind its own tunnel" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_tunnel_that_the_idle_service_starts)
tool_test(NAME "an idle service does not pass for one behind an idle gateway" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_tap_before_a_gateway_that_has_not_connected)
tool_test(NAME "an idle service does not pass for one behind a gateway and a tap" TIMEOUT 200
  SLOW COMMAND tunnels_test.py Tunnels.test_tap_between_a_gateway_and_a_tunnel)
