# The built-in cluster under a CPU quota.
tool_test(NAME "the first tutorial's experiment does not fail on a starved machine" TIMEOUT 240
  SLOW COMMAND starved_cluster_test.py Starved.test_tutorial)
tool_test(NAME "a starved dkls cluster does not fail, and no payment is called lost" TIMEOUT 240
  SLOW COMMAND starved_cluster_test.py Starved.test_dkls)

# A payout service beside busy loops.
tool_test(NAME "a lost order fails beside four busy loops, and its twin does not" TIMEOUT 400
  SLOW COMMAND busy_machine_test.py)
