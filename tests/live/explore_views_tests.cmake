# The folder of an exploration in the commands that read it.
tool_test(NAME "report and explain read the folder of an exploration, and refuse a damaged one"
  TIMEOUT 60 COMMAND explore_views_test.py ExploreViews.test_report_and_explain)
tool_test(NAME "the live page follows an exploration's record, and opens its runs"
  TIMEOUT 60 COMMAND explore_views_test.py ExploreViews.test_live_page)
tool_test(NAME "the live page has the first screen of a run's report"
  TIMEOUT 60 COMMAND explore_views_test.py ExploreViews.test_first_screen_of_a_run)
tool_test(NAME "the live page has an exploration's first screen, and no pass before its end"
  TIMEOUT 60 COMMAND explore_views_test.py ExploreViews.test_first_screen_of_an_exploration)
tool_test(NAME "the live page checks a run again after its records have changed"
  TIMEOUT 60 COMMAND explore_views_test.py ExploreViews.test_first_screen_of_a_changed_run)
tool_test(NAME "the live page does not show the dead run of a resumed exploration as running"
  TIMEOUT 60 COMMAND explore_views_test.py ExploreViews.test_runs_of_a_resumed_exploration)
