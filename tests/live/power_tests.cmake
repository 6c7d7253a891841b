# Runs in which processes lose their power.
tool_test(NAME "everybody loses power, and no payment is lost" TIMEOUT 180
  SLOW COMMAND power_test.py Power.test_everybody)
tool_test(NAME "where no power can be cut, a run that wants it is refused before it starts"
  TIMEOUT 60 COMMAND power_test.py Power.test_refused)
tool_test(NAME "a power loss and a rollback at a part's fsync are proven" TIMEOUT 120
  COMMAND power_parts_test.py Group.test_proven)
tool_test(NAME "a slowed part is proven, and a shared file system is not filled" TIMEOUT 120
  COMMAND power_parts_test.py Group.test_slowed Group.test_a_shared_file_system_is_not_filled)
tool_test(NAME "a part that is paused at a send serves again when the tool is killed" TIMEOUT 120
  COMMAND power_parts_test.py Group.test_tool_dies)
tool_test(NAME "a disk fault is refused without a disposable folder or without seccomp" TIMEOUT 120
  COMMAND power_parts_test.py Group.test_refused)
tool_test(NAME "a signer that truncates its nonces without a sync fails a power loss" TIMEOUT 120
  COMMAND nonce_pool_test.py PowerLoss.test_truncates)
tool_test(NAME "a signer that rewrites its nonces without a sync fails a power loss" TIMEOUT 120
  SLOW COMMAND nonce_pool_test.py PowerLoss.test_rewrites)
tool_test(NAME "a signer that syncs the truncation of its nonces passes a power loss" TIMEOUT 120
  COMMAND nonce_pool_test.py PowerLoss.test_syncs)
tool_test(NAME "the run's own heartbeats do not use up the nonces of a slow signer" TIMEOUT 120
  SLOW COMMAND nonce_pool_test.py SlowSigner.test_has_enough_nonces)
