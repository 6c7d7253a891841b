# A workload that writes to a key-value store.
chaos_embed(kStoreSchema schema.json)
target_sources(roulette-toy PRIVATE store_workload.cpp)

set(toy ENVIRONMENT ROULETTE_TOY=$<TARGET_FILE:roulette-toy>)
tool_test(NAME "a plug-in's workload passes, is bundled, verified and shown" TIMEOUT 90 ${toy}
  COMMAND toy_workload_test.py Store.test_correct)
tool_test(NAME "a plug-in's workload fails a store that loses writes" TIMEOUT 60 ${toy}
  SLOW COMMAND toy_workload_test.py Store.test_bug)
tool_test(NAME "a plug-in's workload does not pass a store that only reads after a fault" TIMEOUT 60
  ${toy} COMMAND toy_workload_test.py Store.test_read_only)
tool_test(NAME "a plug-in's workload is explored, and its bug is found" TIMEOUT 200 ${toy}
  COMMAND toy_workload_test.py Store.test_explore)
tool_test(NAME "a plug-in's keys are checked, and unknown to the plain program" TIMEOUT 30 ${toy}
  COMMAND toy_workload_test.py Store.test_keys)
