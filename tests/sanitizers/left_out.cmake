# Read by ctest in a sanitizer build. tools/check leaves out what has the label `slow`. List a test
# only if others run the same code of ours.
set_tests_properties(
  # More of the same: the other tests of random command streams, and of a hundred seeds.
  "unit:money, reservations and templates hold under 60 random command streams"
  "unit:ten times the settled withdrawals leave the same books and 30 bytes each"
  "sim:three hundred seeds of random faults all settle, with real FROST"
  # These test Python. Their input comes from test_check and small_bundle, which run anyway.
  "unit: Python alone says of every planted run what the checkers say"
  "unit: Python alone takes no damaged record for a clean run"
  PROPERTIES LABELS slow)
