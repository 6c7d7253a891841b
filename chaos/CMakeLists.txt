# plan and check are pure; live spawns binaries; run makes runs of them; sim links the cores; app is
# the tool.
find_package(yaml-cpp REQUIRED)
find_path(VALIJSON_INCLUDE_DIR valijson/validator.hpp REQUIRED)

file(READ ${CMAKE_SOURCE_DIR}/docs/schemas/experiment.schema.json EXPERIMENT_SCHEMA)
file(READ ${CMAKE_SOURCE_DIR}/docs/schemas/system.schema.json SYSTEM_SCHEMA)
configure_file(plan/schema_text.h.in ${CMAKE_BINARY_DIR}/generated/chaos/plan/schema_text.h @ONLY)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS
  ${CMAKE_SOURCE_DIR}/docs/schemas/experiment.schema.json
  ${CMAKE_SOURCE_DIR}/docs/schemas/system.schema.json)

add_library(roulette_chaos_plan STATIC plan/cluster_shape.cpp plan/compare.cpp
  plan/experiment.cpp plan/matrix.cpp
  plan/matrix_report.cpp plan/part_plan.cpp plan/schedule.cpp
  plan/run_rules.cpp plan/schema.cpp plan/sender_rules.cpp
  plan/system_plan.cpp plan/system_sense.cpp plan/variables.cpp
  plan/victim.cpp plan/xml_text.cpp plan/yaml_tree.cpp)
target_sources(roulette_chaos_plan PRIVATE plan/desktop_files.cpp plan/request_checks.cpp
  plan/request_template.cpp plan/safe_message.cpp plan/secret_text.cpp plan/web_address.cpp)
target_include_directories(roulette_chaos_plan PRIVATE ${CMAKE_BINARY_DIR}/generated)
target_include_directories(roulette_chaos_plan SYSTEM PRIVATE ${VALIJSON_INCLUDE_DIR})
target_link_libraries(roulette_chaos_plan
  PUBLIC roulette_base roulette_crypto roulette_kill_point_table
  PRIVATE nlohmann_json::nlohmann_json yaml-cpp)

# One fragment per part, so that two authors do not edit one file.
include(power/power.cmake)
include(subject/subject.cmake)
include(live/live.cmake OPTIONAL)
include(check/check.cmake OPTIONAL)
include(govern/govern.cmake)
include(evidence/evidence.cmake)
include(programme/programme.cmake)
include(escalation/escalation.cmake)
include(system/system.cmake)
include(run/run.cmake)
include(conform/conform.cmake)
include(serve/serve.cmake)
include(sim/sim.cmake OPTIONAL)
include(app/app.cmake OPTIONAL)
add_subdirectory(token)

# Half of what is built is this tool, and -O1 takes a fifth less time. The simulator computes for
# long; a judge reads records just as fast.
foreach(target cells check comparison conform escalation evidence govern live plan power programme
               run serve signed system upkeep)
  target_compile_options(roulette_chaos_${target} PRIVATE $<$<CONFIG:Release>:-O1>)
endforeach()
foreach(target roulette roulette_one_run roulette-first-run)
  target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
endforeach()
