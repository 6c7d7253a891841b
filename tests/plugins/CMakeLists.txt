# roulette-toy: `roulette` with plug-ins that chaos/ does not know. See docs/CONTRIBUTING.md.
add_executable(roulette-toy $<TARGET_OBJECTS:chaos_cli> $<TARGET_OBJECTS:chaos_cluster_commands>)
target_link_libraries(roulette-toy PRIVATE roulette_chaos chaos_settings ${ROULETTE_ALLOCATOR})

add_subdirectory(toy_workload)
