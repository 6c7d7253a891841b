# roulette-toy: `roulette` with plug-ins that chaos/ does not know. See
# docs/internals/contributing.md.
add_executable(roulette-toy $<TARGET_OBJECTS:chaos_commands>)
target_link_libraries(roulette-toy PRIVATE roulette_chaos chaos_settings ${ROULETTE_ALLOCATOR})

add_subdirectory(toy_workload)
add_subdirectory(toy_target)

# A fault that pauses a part several times.
target_sources(roulette-toy PRIVATE toy_fault.cpp)
set(toy ENVIRONMENT ROULETTE_TOY=$<TARGET_FILE:roulette-toy>)
tool_test(NAME "a plug-in's fault is proven, bundled, verified and shown" TIMEOUT 90 ${toy}
  COMMAND toy_fault_test.py Stutter.test_proven)
tool_test(NAME "a plug-in's fault that is cut short is undone, and not proven" TIMEOUT 60 ${toy}
  COMMAND toy_fault_test.py Stutter.test_cut_short)
tool_test(NAME "a plug-in's fault is planned and tried by an exploration" TIMEOUT 200 ${toy}
  COMMAND toy_fault_test.py Stutter.test_explored)
tool_test(NAME "a plug-in's fault has its parameters checked" TIMEOUT 30 ${toy}
  COMMAND toy_fault_test.py Stutter.test_parameters)

target_sources(roulette-toy PRIVATE toy_claim.cpp)
tool_test(NAME "a plug-in's claim is judged and worded" TIMEOUT 60 ${toy} COMMAND toy_claim_test.py)
