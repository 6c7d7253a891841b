# Parts on other hosts.
chaos_embed(kHostsSchema schema.json)
chaos_module(UNIT target_kinds host_control.cpp host_plan.cpp part_messages.cpp part_service.cpp
  plug_in.cpp ssh_host.cpp)
