# The points of each protocol that a tap reads.
roulette_test(NAME test_tap_points TIER unit
  SOURCES system_tap_points_test.cpp
  LINK roulette_tap_conversations roulette_chaos roulette_json)
