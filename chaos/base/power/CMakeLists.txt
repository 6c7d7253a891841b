# Intercepts the system calls of a process: for power loss, and for kill points at those calls.
# Its own unit, because the kernel's headers clash with the C library's.
chaos_module(UNIT power call_listener.cpp call_traps.cpp caller.cpp durable_names.cpp named_call.cpp
  power_watch.cpp sync_gate.cpp unsynced_file.cpp write_filter.cpp)
