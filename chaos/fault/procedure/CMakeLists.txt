# Procedures and upgrades of a user's system, under load and under other faults.
chaos_embed(kProcedureSchema schema.json)
chaos_module(UNIT procedure build_claims.cpp observed_steps.cpp plug_in.cpp procedure_cells.cpp
  procedure_claims.cpp procedure_faults.cpp procedure_plan.cpp resharing_defaults.cpp
  step_record.cpp
  upgrade_faults.cpp)
