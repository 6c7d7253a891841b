# The whole tool with real clusters: each case is one ctest test; the short run is made once and
# read by several.

tool_test(NAME "killpoints lists 40 points or more, each once" TIMEOUT 30
  COMMAND cli_test.py Cli.test_killpoints)
tool_test(NAME "a wrong experiment is refused with its line" TIMEOUT 60
  COMMAND cli_test.py Cli.test_wrong_files)
tool_test(NAME "a folder of experiments is checked whole and ends with a table" TIMEOUT 60
  COMMAND cli_test.py Cli.test_suites)
tool_test(NAME "a signer is not provisioned again without the ledger unless that is said" TIMEOUT 30
  COMMAND cli_test.py Cli.test_provisioning_wants_the_ledger)
tool_test(NAME "init writes an experiment that runs, and over nothing" TIMEOUT 30
  COMMAND cli_test.py Cli.test_init)
tool_test(NAME "clean deletes run folders only, and none that is in use" TIMEOUT 30
  COMMAND cli_test.py Cli.test_clean)
tool_test(NAME "man page and completion hold every command and flag" TIMEOUT 60
  COMMAND manual_test.py Manual.test_manual)
tool_test(NAME "the reference page of the commands is current" TIMEOUT 30
  COMMAND manual_test.py Manual.test_reference_page)
tool_test(NAME "the reference page of the findings is current" TIMEOUT 30
  COMMAND manual_test.py Manual.test_findings_page)
tool_test(NAME "every command has an example that it accepts" TIMEOUT 120
  SLOW COMMAND manual_test.py Manual.test_examples)
tool_test(NAME "an example with a shipped file passes its own dry run" TIMEOUT 120
  COMMAND manual_test.py Manual.test_examples_pass_their_own_dry_run)
tool_test(NAME "help begins with the first commands" TIMEOUT 30
  COMMAND manual_test.py Manual.test_first_commands)
tool_test(NAME "help names the value and the default of every flag" TIMEOUT 120
  SLOW COMMAND manual_test.py Manual.test_defaults)
tool_test(NAME "flags that exclude or need each other are checked" TIMEOUT 60
  COMMAND cli_test.py Cli.test_flags_that_go_together)
tool_test(NAME "every number that is typed is decimal" TIMEOUT 300
  SLOW COMMAND cli_test.py Cli.test_every_number)
tool_test(NAME "amounts and addresses mean what was typed" TIMEOUT 60
  COMMAND cli_test.py Cli.test_amounts_and_addresses)
tool_test(NAME "an unknown word is named with the nearest one" TIMEOUT 60
  COMMAND cli_test.py Cli.test_unknown_words)
tool_test(NAME "setup finds a mirror of Debian also where apt knows none" TIMEOUT 30
  COMMAND cli_test.py Cli.test_mirror_of_debian)
tool_test(NAME "tools/run builds the tool and its daemons, then runs an experiment" TIMEOUT 60
  COMMAND cli_test.py Cli.test_run_script)
tool_test(NAME "a wrong flag is refused" TIMEOUT 60 COMMAND cli_test.py Cli.test_wrong_flags)
tool_test(NAME "what is missing is said before anything starts" TIMEOUT 60
  COMMAND cli_test.py Cli.test_preflight)
tool_test(NAME "asked for help, a tool sets up and builds nothing" TIMEOUT 60
  COMMAND cli_test.py Cli.test_help_builds_nothing)
tool_test(NAME "a node from elsewhere is taken, and a wrong one named" TIMEOUT 60
  COMMAND cli_test.py Cli.test_programs_from_elsewhere)
tool_test(NAME "programs apart from their build name what is missing beside them" TIMEOUT 60
  COMMAND cli_test.py Cli.test_apart)
tool_test(NAME "a seed draws one schedule" TIMEOUT 30 COMMAND cli_test.py Cli.test_schedules)

tool_test(NAME "a short run under kills ends pass" TIMEOUT 160 SETUP short_run
  COMMAND run_short_test.py run)
tool_test(NAME "the verdict of a run is whole" TIMEOUT 30 NEEDS short_run
  COMMAND run_short_test.py verdict)
tool_test(NAME "every fault of a run has the proof of its kind" TIMEOUT 30 NEEDS short_run
  COMMAND run_short_test.py faults)
tool_test(NAME "unrelated libraries accept every transaction of a run" TIMEOUT 90 NEEDS short_run
  COMMAND run_short_test.py npm)
tool_test(NAME "bitcoin-cli agrees with the records of a run" TIMEOUT 90 NEEDS short_run
  SLOW COMMAND run_short_test.py node)

tool_test(NAME "the faults of a run are carried into the simulator" TIMEOUT 60 NEEDS short_run
  COMMAND run_short_test.py carried)

tool_test(NAME "doctored records of a run do not pass" TIMEOUT 120 NEEDS short_run
  SLOW COMMAND run_short_test.py doctored)

tool_test(NAME "a run is explained by the records of the payment it is about" TIMEOUT 60
  NEEDS short_run COMMAND run_short_test.py explain)

tool_test(NAME "a run's withdrawals are traces that a collector takes" TIMEOUT 60 NEEDS short_run
  COMMAND trace_test.py Traces.test_trace)
tool_test(NAME "a run's report is complete without a network and without JavaScript" TIMEOUT 60
  NEEDS short_run COMMAND run_short_test.py report)
tool_test(NAME "a bundle makes the report that is missing, or does without it" TIMEOUT 60
  NEEDS short_run COMMAND run_short_test.py made)
tool_test(NAME "a bundle's time stamp is checked under the authority that is trusted" TIMEOUT 60
  NEEDS short_run COMMAND run_short_test.py stamp)
tool_test(NAME "a run's bundle is signed, holds no secret, and verifies" TIMEOUT 60 NEEDS short_run
  COMMAND run_short_test.py bundle)
tool_test(NAME "a run's bundle is accepted by the tool and by Python alone" TIMEOUT 120
  NEEDS short_run COMMAND run_short_test.py evidence)

tool_test(NAME "a kill that never fires and a load under its floor are inconclusive" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_silent_kill_and_floor)
tool_test(NAME "an exit that the tool did not ask for fails the run" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_unasked_exit)
tool_test(NAME "an alarm that the final records do not show makes the run inconclusive" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_alarm_without_record)
tool_test(NAME "a killed tool leaves no process" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_killed_tool)
tool_test(NAME "SIGINT ends a run as inconclusive and leaves no process" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_sigint)
tool_test(NAME "SIGTERM ends a run as inconclusive and leaves no process" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_sigterm)
tool_test(NAME "a client's record that cannot be written is inconclusive and leaves no process"
  TIMEOUT 120 COMMAND run_honesty_test.py Honesty.test_record_cannot_be_written)
tool_test(NAME "a SIGTERM during the start ends it and leaves no process" TIMEOUT 120
  COMMAND run_honesty_test.py Honesty.test_signal_during_start)

tool_test(NAME "frost-tr pays under kills" TIMEOUT 180 SLOW COMMAND scheme_run_test.py frost-tr)
tool_test(NAME "dkls pays under kills in every round" TIMEOUT 180
  SLOW COMMAND scheme_run_test.py dkls)
tool_test(NAME "musig2 pays under kills and refuses while one signer is down" TIMEOUT 180
  SLOW COMMAND scheme_run_test.py musig2)
tool_test(NAME "a single key pays under kills and refuses while it is down" TIMEOUT 180
  SLOW COMMAND scheme_run_test.py single)
tool_test(NAME "a key in a token pays under kills and refuses while its signer is down" TIMEOUT 180
  SLOW COMMAND scheme_run_test.py hsm)
tool_test(NAME "a token that fails while payments wait costs none of them" TIMEOUT 180
  SLOW COMMAND token_faults_test.py $<TARGET_FILE:faulty_token>)
tool_test(NAME "each fault of a token in an experiment has the proof of its kind" TIMEOUT 300
  COMMAND token_run_test.py TokenRun.test_each_kind)
tool_test(NAME "a token that hangs ends its signer, or not, by its patience, and costs no payment"
  TIMEOUT 150 SLOW COMMAND token_run_test.py TokenRun.test_hangs)
tool_test(NAME "a token's fault that no call met makes a run inconclusive" TIMEOUT 150
  COMMAND token_run_test.py TokenRun.test_no_call_no_proof)
tool_test(NAME "frost with its shares in tokens pays under kills" TIMEOUT 180
  SLOW COMMAND scheme_run_test.py vault-token)

tool_test(NAME "twenty signers pay while nine of them are dead" TIMEOUT 180
  SLOW COMMAND large_run_test.py Twenty.test_run)

tool_test(NAME "a signer that is not ours is killed twenty times, and its shares pay" TIMEOUT 240
  SLOW COMMAND guest_signer_test.py GuestSigner.test_killed_twenty_times)
tool_test(NAME "a signer that is not ours is killed behind a share and has its record" TIMEOUT 120
  SLOW COMMAND guest_signer_test.py GuestSigner.test_killed_behind_a_share)
tool_test(NAME "a signer that answers before its record is written fails its run" TIMEOUT 120
  SLOW COMMAND guest_signer_test.py GuestSigner.test_answers_before_its_record)
tool_test(NAME "a signer that reuses a nonce fails its run" TIMEOUT 120
  SLOW COMMAND guest_signer_test.py GuestSigner.test_reuses_a_nonce)

tool_test(NAME "bench measures every scheme's steps and signers and leaves nothing" TIMEOUT 180
  COMMAND bench_test.py Bench.test_bench)
tool_test(NAME "bench pays with whole clusters and counts what their records hold" TIMEOUT 240
  SLOW COMMAND bench_test.py Bench.test_service)
tool_test(NAME "bench measures a stall and two rates of the load generator" TIMEOUT 180
  SLOW COMMAND bench_test.py Bench.test_load)
tool_test(NAME "a profile names what a withdrawal costs each role, and its steps" TIMEOUT 120
  SLOW COMMAND bench_test.py Bench.test_profile)
tool_test(NAME "an overloaded cluster refuses new keys and goes on paying" TIMEOUT 120
  SLOW COMMAND bench_test.py Bench.test_overload)
tool_test(NAME "a profile names what an idle cluster costs" TIMEOUT 120
  SLOW COMMAND bench_test.py Bench.test_idle_profile)
tool_test(NAME "a profile names the withdrawals that met a signer's kill or start" TIMEOUT 120
  SLOW COMMAND bench_test.py Bench.test_profile_of_kills)
tool_test(NAME "a profile of a run that does not pass gives the reason and no figures" TIMEOUT 120
  SLOW COMMAND bench_test.py Bench.test_profile_of_no_pass)
tool_test(NAME "bench refuses what it cannot measure" TIMEOUT 30
  COMMAND bench_test.py Bench.test_wrong_flags)
tool_test(NAME "two schemes are compared under the same blows, by what their records hold"
  TIMEOUT 240 SLOW COMMAND compare_test.py Compare.test_two_schemes)
tool_test(NAME "a comparison counts no heartbeat, and its bundle is derived from its runs"
  TIMEOUT 240 COMMAND comparison_bundle_test.py)
tool_test(NAME "a comparison measures a stall from outside within 5 %" TIMEOUT 120 SLOW
  COMMAND compare_benchmark_test.py Benchmark.test_a_stall_from_outside)
tool_test(NAME "a comparison calls a signer overloaded that answers 429" TIMEOUT 180 SLOW
  COMMAND compare_benchmark_test.py Benchmark.test_a_rate_limit)
tool_test(NAME "the benchmark calls a group worse that fails over slower than one signer restarts"
  TIMEOUT 1500 SLOW COMMAND compare_benchmark_test.py Benchmark.test_a_slow_failover)
tool_test(NAME "what cannot be compared is refused before anything starts" TIMEOUT 60
  COMMAND compare_test.py Compare.test_what_cannot_be_compared)
tool_test(NAME "one ledger with its log in a file pays under kills" TIMEOUT 240
  SLOW COMMAND compare_test.py Compare.test_log_in_a_file)

tool_test(NAME "processes killed from outside cost no payment" TIMEOUT 180
  SLOW COMMAND up_test.py Up.test_up)
tool_test(NAME "the documents' example client pays once, whatever is lost" TIMEOUT 180
  SLOW COMMAND pay_example_test.py Examples.test_client)
tool_test(NAME "the documents' curl line pays" TIMEOUT 120
  SLOW COMMAND pay_example_test.py Examples.test_curl)
tool_test(NAME "the payment that up ends with is made once, and a terminal shows it" TIMEOUT 180
  COMMAND up_test.py Up.test_first_payment)
tool_test(NAME "pay asks with one key until it is answered" TIMEOUT 60
  COMMAND pay_test.py Pay.test_lost_answers)
tool_test(NAME "pay stays with the coordinator that answers when another is paused" TIMEOUT 60
  COMMAND pay_test.py Pay.test_paused_coordinator)
tool_test(NAME "pay takes a slow answer, and a refusal beside a silence is no certainty" TIMEOUT 60
  COMMAND pay_test.py Pay.test_slow_coordinator)
tool_test(NAME "pay says what is not known and how to ask again" TIMEOUT 60
  COMMAND pay_test.py Pay.test_nobody_answers)
tool_test(NAME "pay that is interrupted says how to go on, and it is one payment" TIMEOUT 60
  COMMAND pay_test.py Pay.test_interrupted)
tool_test(NAME "pay takes no empty value for a default" TIMEOUT 60
  COMMAND pay_test.py Pay.test_unset_variables)
tool_test(NAME "pay tells a refusal from an unknown outcome" TIMEOUT 60
  COMMAND pay_test.py Pay.test_refusals)
tool_test(NAME "pay takes addresses and bitcoin URIs as they are" TIMEOUT 60
  COMMAND pay_test.py Pay.test_who_is_paid)
tool_test(NAME "pay finds the cluster that runs" TIMEOUT 60
  COMMAND pay_test.py Pay.test_which_cluster)

tool_test(NAME "a signer killed at each of its points costs no payment" TIMEOUT 180
  SLOW COMMAND matrix_test.py Matrix.test_signer_points)
tool_test(NAME "a token's signer killed around what it sends is a refusal, and no payment is lost"
  TIMEOUT 180 SLOW COMMAND matrix_test.py Matrix.test_hsm_sends)
tool_test(NAME "a musig2 signer killed around its record is a refusal, and no payment is lost"
  TIMEOUT 180 SLOW COMMAND matrix_test.py Matrix.test_musig2_persists)
tool_test(NAME "a matrix without a kind or without a point is refused" TIMEOUT 30
  COMMAND matrix_test.py Matrix.test_wrong_flags)
tool_test(NAME "a node that lags or hangs is left for the other, and payments go on" TIMEOUT 180
  SLOW COMMAND node_fallback_test.py NodeFallback.test_primary)

tool_test(NAME "hostile bytes, certificates, frames and requests cost no payment and no descriptor"
  TIMEOUT 180 SLOW COMMAND hostile_test.py Hostile.test_peers)
tool_test(NAME "ten thousand connections keep no client and no restarted process out" TIMEOUT 240
  SLOW COMMAND hostile_test.py Hostile.test_floods)
tool_test(NAME "a daemon without descriptors neither spins nor ends" TIMEOUT 180
  SLOW COMMAND hostile_test.py Hostile.test_descriptors)

tool_test(NAME "a full disk ends a daemon with its reason and nothing that it had not written"
  TIMEOUT 240 SLOW COMMAND machine_faults_test.py MachineFaults.test_full_disks)
tool_test(NAME "a read-only folder and a taken port are said at the start" TIMEOUT 240
  SLOW COMMAND machine_faults_test.py MachineFaults.test_unfit_starts)
tool_test(NAME "a wall clock set back changes nothing" TIMEOUT 180
  SLOW COMMAND machine_faults_test.py MachineFaults.test_clock_set_back)
tool_test(NAME "etcd is compacted and each member defragmented, and no request fails" TIMEOUT 180
  SLOW COMMAND defragment_test.py Defragment.test_members)
tool_test(NAME "a figure of the user's own breaks a live run off" TIMEOUT 120
  COMMAND stop_rule_test.py StopRule.test_kpi)
