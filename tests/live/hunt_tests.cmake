# A few pairs of tools/hunt, one for each way in which it learns of damage.
tool_test(NAME "the hunt catches a double payment behind errors under 200" TIMEOUT 420
  SLOW COMMAND hunt_test.py Pairs.test_known_bug)
tool_test(NAME "the hunt catches a replica that refuses orders beside a healthy one" TIMEOUT 420
  SLOW COMMAND hunt_test.py Pairs.test_account)
tool_test(NAME "the hunt catches a reused nonce behind a gateway" TIMEOUT 420
  SLOW COMMAND hunt_test.py Pairs.test_signer)
