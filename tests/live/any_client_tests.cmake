# Drivers, several URLs and several steps.
tool_test(NAME "a careless payout service fails through the gRPC driver" TIMEOUT 200
  SLOW COMMAND any_client_test.py Payments.test_grpc_careless)
tool_test(NAME "a careful payout service passes through the gRPC driver" TIMEOUT 200
  SLOW COMMAND any_client_test.py Payments.test_grpc_careful)
tool_test(NAME "an approval fails over to the other instance, with mutual TLS and the server's id"
  TIMEOUT 200 SLOW COMMAND any_client_test.py Payments.test_approval_fails_over)
tool_test(NAME "a driver that prints garbage ends the run, which neither passes nor has its secret"
  TIMEOUT 100 COMMAND any_client_test.py Payments.test_driver_prints_garbage)
tool_test(NAME "signers answer through the gRPC and JWT drivers, and by polling over HTTP/2"
  TIMEOUT 200 SLOW COMMAND any_client_test.py Signatures)
