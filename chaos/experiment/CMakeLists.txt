# The experiment file: schema, parsing and the schedule that a seed draws from it.
set(schemas ${CMAKE_SOURCE_DIR}/docs/schemas)
file(READ ${schemas}/experiment.schema.json EXPERIMENT_SCHEMA)
file(READ ${schemas}/system.schema.json SYSTEM_SCHEMA)
configure_file(schema_text.h.in ${CMAKE_BINARY_DIR}/generated/chaos/experiment/schema_text.h @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${schemas}/experiment.schema.json ${schemas}/system.schema.json)

chaos_module(client_plan.cpp cluster_shape.cpp desktop_files.cpp document_text.cpp experiment.cpp
  explore_scope.cpp fault_rules.cpp footprint.cpp host_plan.cpp network_rules.cpp outline.cpp
  part_network_rules.cpp part_plan.cpp pod_plan.cpp request_checks.cpp request_defects.cpp
  run_rules.cpp schedule.cpp schema.cpp sequence_text.cpp system_faults.cpp system_plan.cpp
  system_sense.cpp tap_plan.cpp variables.cpp yaml_tree.cpp)
