# HTTP to programs that are not ours. For the tool only: no daemon links libcurl.
chaos_module(carried_route.cpp curl_client.cpp filled_request.cpp found_cookie.cpp redirects.cpp)
