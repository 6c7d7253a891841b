# The cluster's part of an experiment file: its keys, defaults and checks. Pure.
chaos_embed(kExperimentSchema ${CMAKE_SOURCE_DIR}/docs/schemas/experiment.schema.json)
chaos_embed(kClusterStarter starter.yaml)

chaos_module(cluster_checks.cpp cluster_keys.cpp cluster_plan.cpp cluster_shape.cpp
  requirements.cpp)
