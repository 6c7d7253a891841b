# A kind of target: a process that a supervisor names in a status file.
chaos_embed(kStatusFileSchema schema.json)
target_sources(roulette-toy PRIVATE status_file_target.cpp)

set(toy ENVIRONMENT ROULETTE_TOY=$<TARGET_FILE:roulette-toy>)
tool_test(NAME "a plug-in's target is killed, bundled, verified and shown" TIMEOUT 90 ${toy}
  COMMAND toy_target_test.py Supervised.test_kill)
tool_test(NAME "a plug-in's target is explored, and its bug is found" TIMEOUT 200 ${toy}
  COMMAND toy_target_test.py Supervised.test_explore)
tool_test(NAME "a plug-in's target gets no fault that it lacks the capability for" TIMEOUT 60 ${toy}
  COMMAND toy_target_test.py Supervised.test_refusals)
