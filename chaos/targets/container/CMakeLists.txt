# Parts in Docker or Podman containers.
chaos_module(container_keeper.cpp)
