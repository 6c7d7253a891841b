# Parts in Docker or Podman containers.
chaos_embed(kContainerSchema schema.json)
chaos_module(plug_in.cpp)
