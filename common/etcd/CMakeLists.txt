# One etcd member as a client sees it.
roulette_proto(roulette_etcd_proto etcd_api.proto)

add_library(roulette_etcd STATIC
  client.cpp
  gateway_messages.cpp
  remedies.cpp
  version.cpp)
target_link_libraries(roulette_etcd PUBLIC roulette_base roulette_runtime roulette_etcd_proto
  PRIVATE roulette_json)
