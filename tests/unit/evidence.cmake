roulette_test(NAME test_evidence TIER unit TIMEOUT 300
  SOURCES evidence_archive_test.cpp evidence_bundle_test.cpp evidence_damage_test.cpp
          evidence_controls_test.cpp evidence_long_run_test.cpp evidence_tested_test.cpp
  LINK roulette_test_runs ${ROULETTE_ALLOCATOR})

# An auditor's own program on a small bundle. small_bundle makes it from the run made by hand.
add_executable(small_bundle small_bundle.cpp)
target_link_libraries(small_bundle PRIVATE roulette_test_runs)
set_target_properties(small_bundle PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/tests)
function(python_test name)
  launched_test(NAME ${name} TIMEOUT 60 COMMAND ${ROULETTE_PYTHON} ${ARGN})
  set_property(TEST ${name} APPEND PROPERTY LABELS verifiers)  # a part of tools/check
endfunction()
python_test("unit: Python alone verifies a bundle and finds every forgery"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_bundle_test.py $<TARGET_FILE:small_bundle>)
python_test("unit: Python alone judges a run on somebody's own system, and finds each forgery"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_system_test.py $<TARGET_FILE:small_bundle>)
python_test("unit: Python alone finds no violation in a planted run that the checkers do not"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_planted_test.py $<TARGET_FILE:test_check>)
python_test("unit: Python alone takes no damaged record for a clean run"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_damage_test.py $<TARGET_FILE:small_bundle>)
python_test("unit: Python alone verifies large runs in bounded memory"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_large_test.py $<TARGET_FILE:small_bundle> SLOW)
python_test("unit: Python alone verifies compressed bundles and a chain of segments"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_segments_test.py $<TARGET_FILE:small_bundle>)
python_test("unit: tool and Python alone name the same damage to a bundle's audit log"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_audit_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
python_test("unit: both verifiers read the file of key show, and refuse an ambiguous key file"
  ${CMAKE_CURRENT_SOURCE_DIR}/verify_trust_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
python_test("unit: JUnit files of a run and of a matrix are valid by a schema"
  ${CMAKE_CURRENT_SOURCE_DIR}/junit_test.py $<TARGET_FILE:small_bundle> $<TARGET_FILE:roulette>)
python_test("unit: a bundle's views are what the Chaos Toolkit and OSCAL document"
  ${CMAKE_CURRENT_SOURCE_DIR}/evidence_views_test.py $<TARGET_FILE:small_bundle>)
set(rules_test ${CMAKE_CURRENT_SOURCE_DIR}/verify_rules_test.py $<TARGET_FILE:small_bundle>
  $<TARGET_FILE:roulette>)
python_test("unit: nobody gains in either verifier by claiming other rules or wording"
  ${rules_test} Rules)
python_test("unit: both verifiers name an unparsable line appended to any record file"
  ${rules_test} AppendedLines)
python_test("unit: both verifiers reject Ed25519 points of small order"
  ${rules_test} Ed25519 KeyOfNobody)
python_test("unit: no late request of an abandoned refresh damages the resharing twin"
  ${CMAKE_CURRENT_SOURCE_DIR}/resharing_twin_test.py)
python_test("unit: concurrent lookups in the example payout service find their own orders"
  ${CMAKE_CURRENT_SOURCE_DIR}/payout_service_test.py)
