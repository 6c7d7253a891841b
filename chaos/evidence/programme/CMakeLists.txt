# Many runs together: baselines, post-mortems and the yearly programme.
chaos_module(UNIT view audit_logs.cpp controls_of_year.cpp evidence_run.cpp findings_page.cpp
  markdown.cpp person_name.cpp plan_edits.cpp postmortem.cpp programme.cpp programme_file.cpp
  programme_json.cpp programme_page.cpp reconciliation.cpp regression.cpp run_timeline.cpp
  runbook.cpp timeline.cpp)
