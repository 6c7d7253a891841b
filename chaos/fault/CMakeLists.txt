# What a kind of fault is, and what it works with. The built-in kinds are in kinds/.
chaos_module(UNIT experiment fault_kind.cpp injection.cpp)
