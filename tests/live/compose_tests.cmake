# Compose projects, as far as no engine is needed. The rest is in tests/compose.
tool_test(NAME "a Compose stack is not started on another's data, and only its own is removed"
  TIMEOUT 60 COMMAND compose_project_test.py)
