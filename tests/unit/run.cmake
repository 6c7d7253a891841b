# What a run does with whatever stands behind its seams.
roulette_test(NAME test_run TIER unit
  SOURCES run_faults_test.cpp run_load_test.cpp run_machine_watch_test.cpp run_stop_test.cpp
          run_workload_test.cpp
  LINK roulette_test_system_run roulette_chaos roulette_json)
roulette_test(NAME test_interruption TIER unit SOURCES run_interruption_test.cpp
  LINK roulette_chaos roulette_json)
roulette_test(NAME test_watch TIER unit SOURCES watch_test.cpp
  LINK roulette_chaos roulette_bitcoin roulette_crypto)
