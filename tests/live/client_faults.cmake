# The faults of a client: duplicate requests and late retries.
tool_test(NAME "duplicates and late retries each make a careless service pay twice" TIMEOUT 200
  WAITS COMMAND client_faults_test.py ClientFaults.test_careless)
tool_test(NAME "a service that refuses duplicates and late retries with 409 passes" TIMEOUT 200
  WAITS COMMAND client_faults_test.py ClientFaults.test_careful)
tool_test(NAME "a correct signer passes with duplicates and late retries" TIMEOUT 200
  WAITS COMMAND client_faults_test.py ClientFaults.test_signer)
