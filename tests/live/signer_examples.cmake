# The shipped signing experiments, and first files for a signer.
tool_test(NAME "init and discover draft a signer's file that is refused until it names a test key"
  TIMEOUT 60 COMMAND discover_test.py Signers)
tool_test(NAME "a signer with its nonces on disk fails after a rollback, and its twin passes"
  TIMEOUT 100 COMMAND signer_examples_test.py Toy.test_nonces_on_disk)
tool_test(NAME "a signer that keeps the whole key fails below its threshold, and its twin passes"
  TIMEOUT 100 COMMAND signer_examples_test.py Toy.test_keeps_key)
tool_test(NAME "a signer that reports ready and never rejoins fails, and its twin passes"
  TIMEOUT 100 COMMAND signer_examples_test.py Toy.test_never_rejoins)
tool_test(NAME "a signer that forgets a slot at a power loss fails, and its twin passes"
  TIMEOUT 100 COMMAND signer_examples_test.py Toy.test_no_fsync)
tool_test(NAME "a signer that signs another digest after a restart fails, and its twin passes"
  TIMEOUT 100 COMMAND signer_examples_test.py Toy.test_stale_digest)
tool_test(NAME "a single signer on SoftHSM is out for longer than a group under the same kill"
  TIMEOUT 100 COMMAND signer_examples_test.py SoftHsm)
tool_test(NAME "bifrost stops signing after a slow round, unless its queue is bypassed"
  TIMEOUT 150 SLOW COMMAND signer_examples_test.py Bifrost.test_slow_round)
tool_test(NAME "bifrost stops signing when a member is killed in a round, or its relay restarts"
  TIMEOUT 150 SLOW COMMAND signer_examples_test.py Bifrost.test_kills)
tool_test(NAME "bifrost enforces its threshold, and a restarted member does not rejoin in time"
  TIMEOUT 150 SLOW COMMAND signer_examples_test.py Bifrost.test_probes)
