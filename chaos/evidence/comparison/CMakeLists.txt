# The bundle of a comparison, which contains the bundle of each of its runs.
chaos_module(UNIT comparison comparison_bundle.cpp)
