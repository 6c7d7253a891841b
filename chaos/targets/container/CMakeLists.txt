# Parts in Docker or Podman containers.
chaos_embed(kContainerSchema schema.json)
chaos_module(UNIT target_kinds plug_in.cpp)
