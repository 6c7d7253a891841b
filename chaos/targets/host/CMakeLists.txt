# Parts on other hosts.
chaos_module(host_keeper.cpp keeper_messages.cpp keeper_service.cpp ssh_host.cpp)
