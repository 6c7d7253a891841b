# The live page's server, with runs that it starts.
tool_test(NAME "the live page lets nobody in without its link or token, nor another page"
  TIMEOUT 60 COMMAND serve_test.py Serve.test_who_comes_in)
tool_test(NAME "a wrong order to the live page starts nothing, and a preview neither"
  TIMEOUT 60 COMMAND serve_test.py Serve.test_wrong_orders)
tool_test(NAME "a run started from the live page is seen live as its records tell it afterwards"
  TIMEOUT 240 SLOW COMMAND serve_test.py Serve.test_run)
tool_test(NAME "a live page's server that ends lets its run write its verdict first"
  TIMEOUT 160 COMMAND serve_test.py Serve.test_end)
tool_test(NAME "page, status line and metrics show processes stopped from outside, and a renewal"
  TIMEOUT 200 SLOW COMMAND serve_health_test.py Health.test_stopped_from_outside)
# Under a governance folder's rules.
tool_test(NAME "the live page opens to a key of the folder's people, once a challenge" TIMEOUT 60
  COMMAND governed_page_test.py GovernedPage.test_who_comes_in)
tool_test(NAME "the governed live page survives bodies that are nested too deeply" TIMEOUT 60
  COMMAND governed_page_test.py GovernedPage.test_deep_bodies)
tool_test(NAME "each role sees and does on the live page what the rules give it" TIMEOUT 60
  COMMAND governed_page_test.py GovernedPage.test_roles)
tool_test(NAME "the live page's lever stops a run within a second, and another person releases it"
  TIMEOUT 200 COMMAND governed_page_test.py GovernedPage.test_run_and_lever)
