# A part of the benchmark of known bugs, and its command.
tool_test(NAME "explore finds a repeated batch, and its reproduction fails too" TIMEOUT 300
  COMMAND known_bugs_test.py Explored.test_bug)
tool_test(NAME "explore passes the correct twin of that service" TIMEOUT 300
  SLOW COMMAND known_bugs_test.py Explored.test_twin)
tool_test(NAME "with long holds explore finds a second payment, and its bundle verifies" TIMEOUT 300
  SLOW COMMAND known_bugs_test.py Explored.test_bug_under_long_holds)
tool_test(NAME "the benchmark counts only expected, repeated and timely findings" TIMEOUT 60
  SLOW COMMAND known_bugs_test.py Command)
