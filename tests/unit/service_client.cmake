# Requests of several steps, and drivers.
roulette_test(NAME test_service_client TIER unit SOURCES service_client_test.cpp
  LINK roulette_chaos Threads::Threads)
