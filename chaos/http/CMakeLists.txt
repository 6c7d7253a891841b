# HTTP to programs that are not ours. For the tool only: no daemon links libcurl.
find_package(CURL 7.87 REQUIRED)
add_library(roulette_chaos_http STATIC curl_client.cpp filled_request.cpp)
target_link_libraries(roulette_chaos_http PUBLIC roulette_chaos_experiment roulette_chaos_text
  roulette_runtime PRIVATE nlohmann_json::nlohmann_json CURL::libcurl)
