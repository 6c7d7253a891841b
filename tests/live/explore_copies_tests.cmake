# Several copies of a system in one exploration.
tool_test(NAME "two copies run at once on their own data, and end with a killed tool" TIMEOUT 100
  COMMAND explore_copies_test.py Refusals Explorations.test_kill
    Explorations.test_no_signature_under_another_key_is_kept
    Explorations.test_data_around_a_shared_folder_is_refused)
tool_test(NAME "a finding is not repeated after its run has broken a stop rule" TIMEOUT 120 SLOW
  COMMAND explore_copies_test.py
    Explorations.test_a_stop_rule_ends_the_call_although_its_run_has_failed)
tool_test(NAME "copies stop on Ctrl-C, continue to a pass, and are compared one by one" TIMEOUT 300
  SLOW COMMAND explore_copies_test.py Explorations.test_interrupt_and_pass)
tool_test(NAME "Ctrl-C at the start of a copy's run does not rule out a pass" TIMEOUT 300
  SLOW COMMAND explore_copies_test.py Explorations.test_interrupt_at_start)
tool_test(NAME "the emergency stop ends every copy, and the audit log has each" TIMEOUT 120
  SLOW COMMAND explore_copies_test.py Explorations.test_lever)
tool_test(NAME "explore passes a correct payout service on three copies" TIMEOUT 900
  SLOW COMMAND explore_copies_test.py Explorations.test_twin)
