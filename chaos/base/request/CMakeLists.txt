# HTTP requests and addresses as an experiment file describes them. Pure.
chaos_module(request_template.cpp web_address.cpp)
