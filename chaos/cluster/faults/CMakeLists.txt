# The kinds of fault that only the built-in cluster has.
chaos_module(token_failure.cpp)
