# Read by ctest after all tests are defined: the Catch2 cases that only `tools/test --all` runs.
# The sanitizer parts of tools/check leave them out too.
set_tests_properties(
  "unit:flipped bytes are found wherever they are"
  PROPERTIES LABELS "unit;slow")
set_tests_properties(
  "sim:six hundred more seeds of random faults all settle, with the stand-in"
  PROPERTIES LABELS "sim;slow")
set_tests_properties(
  "live:a day's payments fit into an etcd of 256 MB, and a wiped replica has them again"
  PROPERTIES LABELS "live;slow")
