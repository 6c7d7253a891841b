# A Compose project as the system under test, on Docker or Podman.
chaos_embed(kComposeSchema compose.schema.json)
chaos_embed(kServiceSchema service.schema.json)
chaos_module(UNIT compose agent_transport.cpp compose_file.cpp compose_model.cpp compose_plan.cpp
  compose_program.cpp container_facts.cpp description.cpp docker_context.cpp engine_api.cpp
  own_project.cpp plug_in.cpp private_data.cpp project.cpp project_connection.cpp project_folder.cpp
  replacement.cpp service_control.cpp stop_standby.cpp
  inside/container_probes.cpp inside/container_supervisor.cpp inside/kept_container.cpp
  inside/project_guard.cpp)
