# The kill matrix as data: its cells and its report.
add_library(roulette_chaos_matrix STATIC cell_result.cpp matrix.cpp matrix_report.cpp)
target_link_libraries(roulette_chaos_matrix PUBLIC roulette_chaos_experiment roulette_chaos_text
  PRIVATE nlohmann_json::nlohmann_json)
