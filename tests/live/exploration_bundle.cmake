# The bundle of an exploration, in both verifiers. tool_test: see cli_tests.cmake.
tool_test(NAME "both verifiers accept the bundle of an exploration, and refuse forged ones"
  TIMEOUT 150 WAITS COMMAND exploration_bundle_test.py)
