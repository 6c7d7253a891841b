# Secrets that are planted in a signer's file, environment, responses and output.
tool_test(NAME "no planted secret is in a governed run's bundle, reports or audit log" TIMEOUT 200
  COMMAND planted_secrets_test.py Planted.test_governed_run)
tool_test(NAME "no planted secret is in an exploration's bundle or views" TIMEOUT 400
  COMMAND planted_secrets_test.py Planted.test_exploration)
tool_test(NAME "no planted secret is in a canary's chain, bundles or notifications" TIMEOUT 200
  COMMAND planted_secrets_test.py Planted.test_canary)
tool_test(NAME "no planted secret is in a comparison" TIMEOUT 200
  COMMAND planted_secrets_test.py Planted.test_comparison)
tool_test(NAME "a run with planted secrets can be repeated, and one without masks is not bundled"
  TIMEOUT 200 COMMAND planted_secrets_test.py Planted.test_stored_run)
