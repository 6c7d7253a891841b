# Sends a workload's operations to a user's system: over HTTP, or through a driver program.
chaos_module(driver_client.cpp driver_process.cpp http_steps.cpp
  job_client.cpp recovery_watch.cpp
  request_workload.cpp response_error.cpp response_meaning.cpp saved_values.cpp service_client.cpp
  service_json.cpp value_source.cpp)
