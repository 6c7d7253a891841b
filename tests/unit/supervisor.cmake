# The tool's own record of its children.
roulette_test(NAME test_supervisor TIER unit SOURCES supervisor_test.cpp
  LINK roulette_chaos)
roulette_test(NAME test_supervisor_metrics TIER unit SOURCES supervisor_metrics_test.cpp
  LINK roulette_chaos roulette_json)
roulette_test(NAME test_ports TIER unit SOURCES ports_test.cpp
  LINK roulette_chaos)
roulette_test(NAME test_soft_token TIER unit SOURCES soft_token_right_test.cpp
  LINK roulette_chaos roulette_signer_token)
