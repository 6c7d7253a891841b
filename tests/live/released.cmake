# What earlier releases wrote, under today's programs.
tool_test(NAME "every sample of an earlier release is read by a test" TIMEOUT 30
  COMMAND released_corpus_test.py)
tool_test(NAME "every command, flag, route, key and kill point of earlier releases is still taken"
  TIMEOUT 120 COMMAND released_names_test.py ReleasedNames)

tool_test(NAME "records of earlier releases are judged as they were"
  TIMEOUT 120 COMMAND released_test.py Released.test_records)
tool_test(NAME "a cluster of an earlier release goes on under today's programs, and pays"
  TIMEOUT 180 COMMAND released_test.py Released.test_cluster)
tool_test(NAME "a dkls deployment of an earlier release goes on under today's daemons, and pays"
  TIMEOUT 180 COMMAND released_test.py Deployment)

tool_test(NAME "passed and failed bundles of earlier releases are authentic to both verifiers"
  TIMEOUT 120 COMMAND released_bundles_test.py ReleasedRuns.test_verify ReleasedOthers)
tool_test(NAME "a run of an earlier release is judged under its own rules and under today's"
  TIMEOUT 120 COMMAND released_bundles_test.py ReleasedRuns.test_judge)
tool_test(NAME "a run of an earlier release can still be bundled"
  TIMEOUT 180 SLOW COMMAND released_bundles_test.py ReleasedRuns.test_bundle_again)
tool_test(NAME "a programme and a baseline count the worse result of an earlier release's bundle"
  TIMEOUT 120 COMMAND released_bundles_test.py ReleasedRuns.test_worse_counts)

tool_test(NAME "the live page shows the outages and the baseline of a stored run's own records"
  TIMEOUT 120 COMMAND released_page_test.py ReleasedPages)

tool_test(NAME "the governance folder of an earlier release is read and continued" TIMEOUT 60
  COMMAND released_folders_test.py Governance)
tool_test(NAME "the comparison of an earlier release is attached to a report" TIMEOUT 60
  COMMAND released_folders_test.py Comparison)
tool_test(NAME "the canary chain of an earlier release is continued" TIMEOUT 60
  COMMAND released_folders_test.py Canary)
tool_test(NAME "the series of an earlier release is continued" TIMEOUT 180 SLOW
  COMMAND released_folders_test.py Series)

add_executable(recode_frames recode_frames.cpp)
target_link_libraries(recode_frames PRIVATE roulette_wire)
set_target_properties(recode_frames PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
tool_test(NAME "the messages of an earlier release's daemons and agent are understood" TIMEOUT 60
  COMMAND released_protocols_test.py ReleasedProtocols.test_daemons ReleasedProtocols.test_agent)
tool_test(NAME "a signing driver for an earlier release still works" TIMEOUT 60
  COMMAND released_protocols_test.py ReleasedProtocols.test_signing_driver)
tool_test(NAME "a payment driver for an earlier release still works" TIMEOUT 120
  COMMAND released_protocols_test.py ReleasedProtocols.test_payment_driver)
tool_test(NAME "a driver of real messages for an earlier release still works" TIMEOUT 60
  COMMAND released_protocols_test.py ReleasedProtocols.test_message_driver)
tool_test(NAME "drivers of a chain and of customers for an earlier release still work"
  TIMEOUT 180 SLOW
  COMMAND released_protocols_test.py ReleasedProtocols.test_chain_and_customer_drivers)

tool_test(NAME "compressed records and bundles give the same results, and damage is refused"
  TIMEOUT 300 COMMAND compression_test.py)
