# The built-in cluster as a plug-in: its entries in the registry. commands/ registers itself.
chaos_module(installation.cpp plug_in.cpp)
target_link_libraries(chaos_cluster PRIVATE roulette_etcd)
