# The faults of a client: duplicate requests and late retries.
tool_test(NAME "duplicates make a service pay twice that checks an id before it stores it"
  TIMEOUT 200 COMMAND client_faults_test.py ClientFaults.test_racy)
tool_test(NAME "a late retry makes a service pay twice that forgets its ids" TIMEOUT 200
  COMMAND client_faults_test.py ClientFaults.test_forgetful)
tool_test(NAME "a service that refuses duplicates and late retries with 409 passes" TIMEOUT 200
  SLOW COMMAND client_faults_test.py ClientFaults.test_careful)
tool_test(NAME "a correct signer passes with duplicates and late retries" TIMEOUT 200
  COMMAND client_faults_test.py ClientFaults.test_signer)
