# The experiment file: schema, parsing and the schedule that a seed draws from it.
chaos_embed(kCommonSystemSchema common_system.schema.json)

chaos_module(client_plan.cpp desktop_files.cpp document_text.cpp experiment.cpp explore_scope.cpp
  fault_keys.cpp fault_rules.cpp footprint.cpp
  input_completion.cpp masked_file.cpp network_rules.cpp outline.cpp
  part_kind.cpp part_network_rules.cpp part_plan.cpp request_checks.cpp request_defects.cpp
  round_points.cpp run_rules.cpp schedule.cpp schema.cpp sequence_text.cpp short_form.cpp
  start_plan.cpp
  subject_plan.cpp system_faults.cpp system_kind.cpp system_plan.cpp system_sense.cpp tap_plan.cpp
  variables.cpp witness_kind.cpp workload_kind.cpp yaml_tree.cpp)
set_source_files_properties(schema.cpp TARGET_DIRECTORY roulette_chaos
  PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)  # valijson is slow to compile
