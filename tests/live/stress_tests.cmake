# The tool under stress. tests/unit/curl_client_test.cpp has responses that stall together.
tool_test(NAME "a signer with another key keeps its height" TIMEOUT 60
  COMMAND stress_test.py Slots.test_wrong_key Slots.test_wrong_key_at_second_url)
tool_test(NAME "a signer that keeps its height serves a dry run, repeated runs and a series"
  TIMEOUT 90 COMMAND stress_test.py Slots.test_right_key Slots.test_series_after_a_crash)
tool_test(NAME "a closed terminal or pipe stops a run in order, except under nohup" TIMEOUT 90
  COMMAND stress_test.py HangUp)
tool_test(NAME "of two runs that start together, one is refused and the other passes" TIMEOUT 60
  COMMAND stress_test.py Locks.test_two_runs)
tool_test(NAME "each network namespace has its own taps" TIMEOUT 30
  COMMAND stress_test.py Locks.test_taps_in_two_namespaces)
tool_test(NAME "a disk that stays full gives a signer an inconclusive verdict that names it"
  TIMEOUT 90 COMMAND stress_test.py FullDisk.test_own_system)
tool_test(NAME "a disk that stays full does not hide an earlier violation" TIMEOUT 90
  COMMAND stress_test.py FullDisk.test_earlier_violation)
tool_test(NAME "a disk that stays full gives the cluster an inconclusive verdict that names it"
  TIMEOUT 150 COMMAND stress_test.py FullDisk.test_cluster)
tool_test(NAME "large responses, bundles and records are refused within 1 GiB" TIMEOUT 60
  COMMAND stress_test.py Memory)
