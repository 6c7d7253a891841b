# A part of the benchmark of known bugs, and its command.
tool_test(NAME "explore finds a repeated batch, and its reproduction fails too" TIMEOUT 300
  COMMAND known_bugs_test.py Explored.test_bug)
tool_test(NAME "explore passes the correct twin of that service" TIMEOUT 300
  SLOW COMMAND known_bugs_test.py Explored.test_twin)
tool_test(NAME "with long holds a survey finds a bug, and its bundle verifies" TIMEOUT 300
  COMMAND known_bugs_test.py Explored.test_survey_of_bug)
tool_test(NAME "after a survey a correct service still passes, and its bundle verifies" TIMEOUT 600
  SLOW COMMAND known_bugs_test.py Explored.test_survey_of_twin)
tool_test(NAME "the benchmark counts only expected, repeated and timely findings" TIMEOUT 60
  SLOW COMMAND known_bugs_test.py Command)
