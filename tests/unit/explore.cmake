# An exploration: its observing run, plan, search and record. And the loop of every series of runs.
roulette_test(NAME test_explore TIER unit
  SOURCES observe_test.cpp explore_record_test.cpp explore_plan_test.cpp explore_scope_test.cpp
    explore_follow_ups_test.cpp explore_schedule_test.cpp explore_outcome_test.cpp
    explore_results_test.cpp explore_findings_test.cpp explore_claims_test.cpp
    explore_logged_runs_test.cpp explore_programs_test.cpp explore_copies_test.cpp
    explore_folder_test.cpp page_test.cpp strategy_test.cpp verdict_text_test.cpp
  LINK roulette_chaos)
