# The built-in cluster as a plug-in: its entries in the registry. commands/ registers itself.
chaos_module(installation.cpp live_page.cpp plug_in.cpp withdrawal_records.cpp)
