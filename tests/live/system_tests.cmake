# Somebody else's payout service on a real node, killed at its own messages.
tool_test(NAME "a payout service that broadcasts before it records pays twice, and is found out"
  TIMEOUT 150 SETUP careless_run COMMAND system_test.py Payout.test_careless)
tool_test(NAME "a payout service that records before it broadcasts passes" TIMEOUT 150
  SETUP careful_run COMMAND system_test.py Payout.test_careful)
tool_test(NAME "an answer that is lost makes a careless payout service pay twice, nobody killed"
  TIMEOUT 150 SLOW COMMAND system_test.py Payout.test_careless_lost_answer)
tool_test(NAME "a careful payout service passes while requests and answers to its node are lost"
  TIMEOUT 150 COMMAND system_test.py Payout.test_lost_messages)
tool_test(NAME "a service that pays later is paused, and makes each payment that it did not give up"
  TIMEOUT 150 SLOW COMMAND system_test.py Payout.test_paused)
tool_test(NAME "systemd brings a killed payout service back, and unsafe units are refused"
  TIMEOUT 250 COMMAND system_test.py Supervisors.test_systemd)
tool_test(NAME "systemd brings a payout service back from SIGTERM only if its unit says so"
  TIMEOUT 250 SLOW COMMAND system_test.py Supervisors.test_systemd_sigterm)
tool_test(NAME "Podman brings a killed container back, and unsafe ones are refused"
  TIMEOUT 250 COMMAND system_test.py Supervisors.test_podman)
tool_test(NAME "the run restarts a container that has no policy, and not one that has another"
  TIMEOUT 250 SLOW COMMAND system_test.py Supervisors.test_podman_stays_down)
tool_test(NAME "a run that is killed cuts nobody off, and what it left is told" TIMEOUT 100
  COMMAND system_test.py Payout.test_killed_tool)
tool_test(NAME "a dry run lists a system as it is found and touches nothing" TIMEOUT 60
  COMMAND system_test.py Payout.test_dry_run)
tool_test(NAME "the shipped careless payout service fails by both its transactions" TIMEOUT 200
  COMMAND payout_example_test.py Example.test_careless)
tool_test(NAME "the shipped careful payout service passes" TIMEOUT 200
  SLOW COMMAND payout_example_test.py Example.test_careful)
tool_test(NAME "the wallet of a Bitcoin node pays twice when its answer is lost with it" TIMEOUT 200
  SLOW COMMAND payout_example_test.py Example.test_bitcoin_wallet)
tool_test(NAME "a payment that a node's wallet made just before its kill is counted" TIMEOUT 200
  COMMAND payout_example_test.py Example.test_payment_behind_the_last_look)
tool_test(NAME "a run that killed a node without knowing it for one is no pass" TIMEOUT 200
  COMMAND payout_example_test.py Example.test_node_not_known)
tool_test(NAME "the two shipped payout experiments differ in one word" TIMEOUT 20
  COMMAND payout_example_test.py Example.test_one_word_apart)
tool_test(NAME "init writes a file on one's own system, and a dry run says what is missing"
  TIMEOUT 30 COMMAND begin_test.py Begin.test_init)
tool_test(NAME "kills of four other tools become faults of parts" TIMEOUT 60
  COMMAND begin_test.py Begin.test_import)
tool_test(NAME "what cannot be imported is refused by its line" TIMEOUT 60
  COMMAND begin_test.py Begin.test_refused)
tool_test(NAME "discover finds node, payer and database and touches none" TIMEOUT 30
  COMMAND begin_test.py Begin.test_discover)

# Errors under HTTP 200, 1xx responses, TLS.
tool_test(NAME "a JSON-RPC 2.0 error of a node's wallet is not a promise to pay" TIMEOUT 200
  SLOW COMMAND payment_client_test.py Wallet.test_without_funds)
tool_test(NAME "a node's wallet that is asked in JSON-RPC 2.0 and pays passes" TIMEOUT 200
  COMMAND payment_client_test.py Wallet.test_with_funds)
tool_test(NAME "an error under HTTP 200 does not hide that a service pays the retry again"
  TIMEOUT 200 SLOW COMMAND payment_client_test.py Envelope.test_careless)
tool_test(NAME "a careful service passes with TLS, 1xx responses and refusals under HTTP 200"
  TIMEOUT 200 SLOW COMMAND payment_client_test.py Envelope.test_careful_with_tls_and_1xx)
tool_test(NAME "the node's password goes to a verified server only, and a dry run prints no secret"
  TIMEOUT 60 COMMAND payment_client_test.py DryRun)

# What these two runs left.
tool_test(NAME "a payment that was made twice is told as a story, with what to change" TIMEOUT 60
  NEEDS careless_run COMMAND system_evidence_test.py Evidence.test_story)
tool_test(NAME "what has no meaning for a run on somebody's own system is refused by name"
  TIMEOUT 60 NEEDS careless_run COMMAND system_evidence_test.py Evidence.test_commands)
tool_test(NAME "the bundle of a run on somebody's own system verifies and holds no secret"
  TIMEOUT 90 NEEDS careless_run
  COMMAND system_evidence_test.py Evidence.test_bundle)
tool_test(NAME "the report of a run on somebody's own system tells who was paid twice" TIMEOUT 60
  NEEDS careless_run COMMAND system_evidence_test.py Evidence.test_report)
tool_test(NAME "doctored records of a run on somebody's own system do not pass" TIMEOUT 120
  NEEDS careful_run SLOW COMMAND system_evidence_test.py Doctored.test_doctored)

# Such runs held against each other, and in a year of them.
tool_test(NAME "a build that was made weaker or slower does not hold against its baseline"
  TIMEOUT 250 SLOW COMMAND programme_test.py Programme.test_baseline)
tool_test(NAME "a cluster is worse than its baseline only if its signers return later"
  TIMEOUT 200 SLOW COMMAND slower_signers_test.py SlowerSigners.test_baseline)
tool_test(NAME "a failed run becomes a post-mortem and a finding of its year" TIMEOUT 200
  SLOW COMMAND programme_test.py Programme.test_year)
tool_test(NAME "no level of a search is entered without a verified run of the one below" TIMEOUT 60
  COMMAND escalate_test.py $<TARGET_FILE:small_bundle> Ladder.test_ladder Ladder.test_no_budget)
tool_test(NAME "a search raises what strikes a payout service to the end of its budget" TIMEOUT 250
  COMMAND escalate_test.py $<TARGET_FILE:small_bundle> Ladder.test_search)
tool_test(NAME "the tutorial on the built-in cluster works as written" TIMEOUT 200
  NEEDS package SLOW COMMAND tutorial_test.py Tutorial.test_cluster)
tool_test(NAME "the tutorial on a payout service works as written" TIMEOUT 300
  NEEDS package SLOW COMMAND tutorial_test.py Tutorial.test_service)
tool_test(NAME "the tutorial on a signer works as written" TIMEOUT 300
  NEEDS package SLOW COMMAND tutorial_test.py Tutorial.test_signer)
tool_test(NAME "the worked example of a failure works as written" TIMEOUT 300
  NEEDS package SLOW COMMAND tutorial_test.py Tutorial.test_failure)
tool_test(NAME "a tutorial's sample output must match the real one" TIMEOUT 20
  COMMAND tutorial_test.py Tutorial.test_samples)
tool_test(NAME "a canary alarms at once, resumes after kill -9 and keeps what did not pass"
  TIMEOUT 200 SETUP canary_chain COMMAND canary_test.py Canary.test_lifecycle)
tool_test(NAME "a canary obeys governance and its limits, and loses no notification" TIMEOUT 100
  COMMAND canary_test.py Canary.test_refusals)
tool_test(NAME "a canary finds a payment for an order of an earlier segment" TIMEOUT 300
  COMMAND canary_test.py Canary.test_late_payment)
tool_test(NAME "a canary goes on while a service refuses every order" TIMEOUT 200
  SLOW COMMAND canary_test.py Canary.test_refused_orders)
tool_test(NAME "a canary outlasts an outage of a signer that has worked before" TIMEOUT 300
  SLOW COMMAND canary_test.py Canary.test_outage)
tool_test(NAME "a canary's chain verifies, and no falsified one does" TIMEOUT 100
  NEEDS canary_chain COMMAND canary_test.py Chain)
tool_test(NAME "a queue that signs under child keys passes" TIMEOUT 120
  COMMAND queue_test.py Queue.test_correct)
tool_test(NAME "a queue that drops a job fails" TIMEOUT 120
  COMMAND queue_test.py Queue.test_drops)
tool_test(NAME "a signer with a rate limit lowers the load and passes" TIMEOUT 120
  COMMAND queue_test.py Queue.test_limited)
tool_test(NAME "a nonce that repeats across child keys fails" TIMEOUT 120
  COMMAND queue_test.py Queue.test_repeats)
