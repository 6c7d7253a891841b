# Explorations of a small signer. Bundles of explorations and of ceremonies, in both verifiers.
tool_test(NAME "explore finds a crash at a rename that only a start makes" TIMEOUT 250
  COMMAND explore_recovery_test.py Recovery.test_flawed)
tool_test(NAME "explore finds a crash at a start's second sync of a file that operations sync"
  TIMEOUT 250 SLOW COMMAND explore_recovery_test.py Recovery.test_truncating)
tool_test(NAME "explore finds a crash in a repair that makes the same calls as any start"
  TIMEOUT 250 COMMAND explore_recovery_test.py Recovery.test_flawed_repair)
tool_test(NAME "explore finds a crash in a repair that renames an empty file over a stored one"
  TIMEOUT 250 SLOW COMMAND explore_recovery_test.py Recovery.test_replacing_repair)
tool_test(NAME "explore finds a crash in a repair that follows a usual sync" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_flawed_later_repair)
tool_test(NAME "explore passes a signer whose late repair uses temporary files" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_tidy_later_repair)
tool_test(NAME "explore passes a signer that has a file with a UUID for each request" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_journal)
tool_test(NAME "explore passes a signer whose start uses temporary files" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_tidy_repair)
tool_test(NAME "explore passes a signer whose repair survives a crash" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_sound_repair)
tool_test(NAME "explore passes a signer whose start survives a crash at its rename" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_sound)
tool_test(NAME "explore passes a signer whose start has a long loop of syncs" TIMEOUT 250
  SLOW COMMAND explore_recovery_test.py Recovery.test_looping)
tool_test(NAME "both verifiers accept the bundle of an exploration, and refuse forged ones"
  TIMEOUT 150 COMMAND exploration_bundle_test.py)
tool_test(NAME "both verifiers accept the bundle of key ceremonies, and refuse forged ones"
  TIMEOUT 200 COMMAND ceremony_bundle_test.py)
