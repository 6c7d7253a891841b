# Who may run what: people, their signed and time-stamped log, and the emergency stop.
chaos_module(audit_log.cpp audited_run.cpp chosen_plan.cpp exploration_plan.cpp governance_state.cpp
  governed.cpp governed_run.cpp lever.cpp log_stamps.cpp people.cpp people_change.cpp plan_facts.cpp
  requirement.cpp time_authority.cpp)
