# Runs under a governance folder's rules.
tool_test(NAME "a run on somebody's system waits for two approvals, and both verifiers name them"
  TIMEOUT 200 COMMAND govern_test.py Governed.test_allowed)
tool_test(NAME "a viewer's lever stops a run, and the paused service goes on" TIMEOUT 150
  COMMAND govern_test.py Governed.test_lever)
tool_test(NAME "the lever holds a cluster's run back before, stops it, and holds the next one back"
  TIMEOUT 120 SLOW COMMAND govern_test.py Cluster.test_lever)
tool_test(NAME "a lost key is replaced by entries that the others sign" TIMEOUT 60
  COMMAND govern_test.py Acts.test_people_change)
tool_test(NAME "a governance folder's mistyped name is told, also to who engages the lever"
  TIMEOUT 60 COMMAND govern_test.py Acts.test_wrong_folder)
tool_test(NAME "an operator's note logs the hash of a file, and not its content" TIMEOUT 60
  COMMAND govern_test.py Acts.test_note)
tool_test(NAME "provisioning begins when the audit log says so" TIMEOUT 60
  COMMAND govern_test.py Acts.test_provisioning)
tool_test(NAME "the lever engages with any reason" TIMEOUT 60
  COMMAND govern_stop_test.py Stop.test_any_reason)
tool_test(NAME "the lever engages on a full disk, before the key is read and with a damaged log"
  TIMEOUT 60 COMMAND govern_stop_test.py Stop.test_obstacles)
tool_test(NAME "the live page's lever engages with any body, a locked log and all places taken"
  TIMEOUT 60 COMMAND govern_stop_test.py Stop.test_page)
tool_test(NAME "a lever that is created and deleted between runs holds the next ones back"
  TIMEOUT 90 COMMAND govern_stop_test.py Stop.test_between_runs)
tool_test(NAME "a lever pulled without a key during a run is logged, and rm does not release it"
  TIMEOUT 120 COMMAND govern_stop_test.py Stop.test_without_key_during_run)
tool_test(NAME "every command that injects faults obeys the governance that the machine requires"
  TIMEOUT 60 COMMAND govern_required_test.py Required.test_machine)
tool_test(NAME "a wrong governance configuration refuses runs" TIMEOUT 60
  COMMAND govern_required_test.py Required.test_wrong_configuration)
tool_test(NAME "an experiment file that requires governance does not run without it" TIMEOUT 60
  COMMAND govern_required_test.py Required.test_experiment)
tool_test(NAME "an approval binds the hosts, the cluster and the namespace" TIMEOUT 60
  COMMAND govern_places_test.py Places)
