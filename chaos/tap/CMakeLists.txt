# The proxy that holds and drops messages.
# All traffic of the tested system passes through this code (tools/tap-throughput).
chaos_module(FAST http2_protocol.cpp http_errors.cpp http_framer.cpp http_protocol.cpp
  link_watch.cpp message_names.cpp mysql_packet.cpp mysql_protocol.cpp mysql_response.cpp
  nats_protocol.cpp postgres_protocol.cpp redis_protocol.cpp resp_reader.cpp rpc_message.cpp
  running_taps.cpp socket_io.cpp sql_statement.cpp tap.cpp tap_address.cpp tap_channel.cpp
  tap_holder.cpp tap_link.cpp tap_network.cpp tap_protocol.cpp tap_sockets.cpp tls_protocol.cpp
  websocket_protocol.cpp)
chaos_module(FAST link_calls.cpp session_watch.cpp)
