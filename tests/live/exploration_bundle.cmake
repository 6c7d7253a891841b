# Bundles of explorations and of ceremonies, in both verifiers.
tool_test(NAME "both verifiers accept the bundle of an exploration, and refuse forged ones"
  TIMEOUT 150 COMMAND exploration_bundle_test.py)
tool_test(NAME "both verifiers accept the bundle of key ceremonies, and refuse forged ones"
  TIMEOUT 200 COMMAND ceremony_bundle_test.py)
