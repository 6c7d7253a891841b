# Victims of faults on a signer, and probes of members that the run does not start.
tool_test(NAME "a signer's receiver, its leader and a drawn member are paused, and it passes"
  TIMEOUT 60 COMMAND signer_targets_test.py Targets.test_late_victims)
tool_test(NAME "a probe pauses members that the run did not start, and leaves no guard tap"
  TIMEOUT 60 COMMAND signer_targets_test.py Targets.test_probe_without_a_tap)
