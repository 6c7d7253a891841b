# nlohmann_json is public for library.h.
add_library(roulette_json STATIC json.cpp)
target_link_libraries(roulette_json PUBLIC roulette_base nlohmann_json::nlohmann_json)
