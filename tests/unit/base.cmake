roulette_test(NAME test_base TIER unit SOURCES base_test.cpp base_text_test.cpp json_test.cpp
  result_test.cpp
  LINK roulette_base roulette_json)
