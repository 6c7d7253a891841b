# tools/hunt without the program.
set(hunt_test ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/hunt_test.py)
launched_test(NAME "unit: the hunt resumes, keeps what went wrong, and counts only pairs that ran"
  TIMEOUT 180 SLOW COMMAND ${hunt_test} Command)
launched_test(NAME "unit: the hunt reports a false pass by the subject's log or the node's coins"
  TIMEOUT 60 SLOW COMMAND ${hunt_test} FalsePasses)
launched_test(NAME "unit: the hunt counts only logged damage, and its proxy hides no error"
  TIMEOUT 60 COMMAND ${hunt_test} Rules Proxy)
