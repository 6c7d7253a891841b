# Evidence bundles: packing, verifying, and the views and report made from a run.
file(READ controls.json EVIDENCE_CONTROLS)
configure_file(controls_text.h.in
  ${CMAKE_BINARY_DIR}/generated/chaos/evidence/controls_text.h @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS controls.json)

chaos_module(attached.cpp bundle.cpp bundle_files.cpp bundle_writer.cpp control_claims.cpp
  controls.cpp event_chain.cpp known_faults.cpp seal.cpp series_comparison.cpp statement.cpp
  tested.cpp unpacked_records.cpp ustar.cpp verify.cpp view_chaos_toolkit.cpp view_first_screen.cpp
  view_junit.cpp view_oscal.cpp view_report.cpp view_times.cpp views.cpp)
set_source_files_properties(event_chain.cpp TARGET_DIRECTORY roulette_chaos
  PROPERTIES COMPILE_OPTIONS $<$<CONFIG:Release>:-O2>)
