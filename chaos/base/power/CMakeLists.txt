# Intercepts the system calls of a process: for power loss, and for kill points at those calls.
chaos_module(call_listener.cpp call_traps.cpp caller.cpp durable_names.cpp named_call.cpp
  power_watch.cpp unsynced_file.cpp write_filter.cpp)
