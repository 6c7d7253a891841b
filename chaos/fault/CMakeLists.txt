# What a kind of fault is, and what it works with. The built-in kinds are in kinds/.
chaos_module(fault_kind.cpp injection.cpp)
