# The harness's own tests. This folder comes last, so that ctest knows every test of weights.cmake.
launched_test(NAME "lint: a launched test has folders of its own, and keeps them if it fails"
  TIMEOUT 30 COMMAND ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/harness_test.py Launcher)
launched_test(NAME "lint: a command or fault that no test exercised is reported"
  TIMEOUT 30 COMMAND ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/harness_test.py Exercised)
launched_test(NAME "lint: ctest has each weight, and takes one core for a test without" TIMEOUT 30
  ENVIRONMENT CTEST=${CMAKE_CTEST_COMMAND} BUILD=${CMAKE_BINARY_DIR}
  COMMAND ${ROULETTE_PYTHON} ${CMAKE_CURRENT_SOURCE_DIR}/harness_test.py Weights)

set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_SOURCE_DIR}/weights.cmake)
