# The records of a run: how they are written and read.
roulette_test(NAME test_record TIER unit
  SOURCES json_depth_test.cpp record_lines_test.cpp
  LINK roulette_chaos roulette_json)
