# The manifests of `roulette deploy --kubernetes`, and an etcd that is slow to reach.
tool_test(NAME "manifests keep each quorum, and give each pod its own secrets and ports"
  TIMEOUT 120 COMMAND manifest_test.py Manifests)
tool_test(NAME "a replica reaches etcd by gRPC although each handshake outlasts a request"
  TIMEOUT 150 COMMAND slow_handshake_test.py SlowHandshake.test_grpc)
tool_test(NAME "a replica reaches etcd's gateway although each handshake outlasts a request"
  TIMEOUT 150 SLOW COMMAND slow_handshake_test.py SlowHandshake.test_gateway)
