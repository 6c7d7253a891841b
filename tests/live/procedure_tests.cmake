# Procedures and upgrades.
tool_test(NAME "an interrupted procedure is undone and repeated, and two builds sign together"
  TIMEOUT 150 COMMAND procedure_test.py Group.test_correct)
tool_test(NAME "a timed upgrade takes its parts one by one" TIMEOUT 150
  SLOW COMMAND procedure_test.py Group.test_timed_rollout)
tool_test(NAME "a refresh that loses a share at a kill fails" TIMEOUT 150
  SLOW COMMAND procedure_test.py Group.test_lost_share)
tool_test(NAME "a fault that misses its procedure is not injected" TIMEOUT 150
  SLOW COMMAND procedure_test.py Group.test_point_after_the_procedure)
tool_test(NAME "a removed member does not help to sign" TIMEOUT 150
  SLOW COMMAND procedure_test.py Group.test_removed_member)
tool_test(NAME "a removed member that helps to sign fails the run" TIMEOUT 150
  SLOW COMMAND procedure_test.py Group.test_removed_member_helps)
tool_test(NAME "a run that is interrupted or killed during a procedure leaves no process"
  TIMEOUT 300 COMMAND procedure_test.py Group.test_interrupted_procedure
  Group.test_killed_during_procedure)
tool_test(NAME "a run that is interrupted or killed during an upgrade hides no running build"
  TIMEOUT 300 COMMAND procedure_test.py Group.test_interrupted_upgrade
  Group.test_killed_during_upgrade)
tool_test(NAME "explore finds a refresh that hangs after a restart" TIMEOUT 700
  SLOW COMMAND procedure_test.py Group.test_explored)
tool_test(NAME "the cluster, as a user's system, renews its shares although a signer is killed"
  TIMEOUT 300 SLOW COMMAND procedure_test.py BuiltInCluster.test_renewal)
