# This folder comes last and defines no test, because ctest reads weights.cmake before the tests of
# the folder that includes it.
set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_SOURCE_DIR}/weights.cmake)
