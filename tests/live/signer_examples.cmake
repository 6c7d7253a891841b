# The shipped signing experiments, and first files for a signer.
tool_test(NAME "init and discover draft a signer's file that is refused until it names a test key"
  TIMEOUT 60 COMMAND discover_test.py Signers)
tool_test(NAME "a signer with its nonces on disk fails after a rollback, and its twin passes"
  TIMEOUT 100 SLOW COMMAND signer_examples_test.py Toy.test_nonces_on_disk)
tool_test(NAME "a signer that keeps the whole key fails below its threshold, and its twin passes"
  TIMEOUT 100 SLOW COMMAND signer_examples_test.py Toy.test_keeps_key)
tool_test(NAME "a signer that reports ready and never rejoins fails, and its twin passes"
  TIMEOUT 100 SLOW COMMAND signer_examples_test.py Toy.test_never_rejoins)
tool_test(NAME "a signer that forgets a slot at a power loss fails, and its twin passes"
  TIMEOUT 100 COMMAND signer_examples_test.py Toy.test_no_fsync)
tool_test(NAME "a signer that signs another digest after a restart fails, and its twin passes"
  TIMEOUT 100 SLOW COMMAND signer_examples_test.py Toy.test_stale_digest)
tool_test(NAME "a single signer on SoftHSM is out for longer than a group under the same kill"
  TIMEOUT 100 COMMAND signer_examples_test.py SoftHsm)
tool_test(NAME "bifrost stops signing after a slow round, unless its queue is bypassed"
  TIMEOUT 150 SLOW COMMAND signer_examples_test.py Bifrost.test_slow_round)
tool_test(NAME "bifrost stops signing when a member is killed in a round, or its relay restarts"
  TIMEOUT 150 SLOW COMMAND signer_examples_test.py Bifrost.test_kills)
tool_test(NAME "bifrost enforces its threshold, and a restarted member does not rejoin in time"
  TIMEOUT 150 SLOW COMMAND signer_examples_test.py Bifrost.test_probes)
tool_test(NAME "a FROST group over NATS passes the threshold probe"
  TIMEOUT 400 SLOW COMMAND signer_examples_test.py NatsFrost.test_correct)
tool_test(NAME "a FROST group over NATS that shuns a restarted member fails"
  TIMEOUT 400 SLOW COMMAND signer_examples_test.py NatsFrost.test_never_chosen_again)
tool_test(NAME "a FROST group over NATS whose leader has the whole key fails"
  TIMEOUT 400 SLOW COMMAND signer_examples_test.py NatsFrost.test_whole_key)
tool_test(NAME "a FROST member on NATS repeats its nonces after a restore, and its twin passes"
  TIMEOUT 400 SLOW COMMAND signer_examples_test.py NatsFrost.test_restore)
tool_test(NAME "a slow first request does not hide a signer that forgot its slots"
  TIMEOUT 150 COMMAND signer_accounts_test.py Slots.test_slow)
tool_test(NAME "a failing first request does not hide a signer that forgot its slots"
  TIMEOUT 150 SLOW COMMAND signer_accounts_test.py Slots.test_failing)
tool_test(NAME "a correct pair passes, and a standby or a returned leader without the slots fails"
  TIMEOUT 150 COMMAND signer_accounts_test.py Slots.test_pair)
tool_test(NAME "a correct pair with a lease of 15 s passes"
  TIMEOUT 150 SLOW COMMAND signer_accounts_test.py Slots.test_long_lease)
tool_test(NAME "a procedure that erases the last slot is found"
  TIMEOUT 150 COMMAND signer_accounts_test.py Slots.test_procedure)
tool_test(NAME "a gateway's 503 does not prove a threshold, and a member's own error does"
  TIMEOUT 150 COMMAND signer_accounts_test.py Threshold.test_gateway)
tool_test(NAME "behind a gateway, sessions show each member's threshold, and a whole key fails"
  TIMEOUT 150 COMMAND signer_accounts_test.py Threshold.test_sessions)
tool_test(NAME "a group whose third member holds the whole key fails, and its twin passes"
  TIMEOUT 150 SLOW COMMAND signer_accounts_test.py Threshold.test_third_member)
tool_test(NAME "a member that signs alone after a timeout never passes, and its twin does"
  TIMEOUT 150 SLOW COMMAND signer_accounts_test.py Threshold.test_timeout)
tool_test(NAME "a fault at a round hits the member that the gateway chooses"
  TIMEOUT 150 COMMAND signer_accounts_test.py Rounds.test_any_member)
tool_test(NAME "sessions name the members of each signature over gRPC"
  TIMEOUT 60 COMMAND session_transports_test.py Transports.test_grpc)
tool_test(NAME "sessions name the members of each signature over WebSocket"
  TIMEOUT 60 COMMAND session_transports_test.py Transports.test_websocket)
tool_test(NAME "sessions name the members of each signature over Redis pub/sub"
  TIMEOUT 60 COMMAND session_transports_test.py Transports.test_redis)
tool_test(NAME "a signer that fails requests after its restart does not pass"
  TIMEOUT 150 SLOW COMMAND signer_accounts_test.py Service.test_recovery)
tool_test(NAME "a high s and a wrong recovery id fail where the chain needs their form"
  TIMEOUT 150 COMMAND signer_accounts_test.py Service.test_forms)
tool_test(NAME "a nonce or a slot of an earlier run of the series fails the later one"
  TIMEOUT 150 COMMAND signer_accounts_test.py Service.test_series)
tool_test(NAME "the Ethereum driver's messages verify, and a nonce signed again after a kill fails"
  TIMEOUT 100 SLOW COMMAND real_messages_test.py Ethereum.test_shipped_driver)
tool_test(NAME "anvil's transactions and prefixed messages verify across a kill"
  TIMEOUT 100 SLOW COMMAND real_messages_test.py Ethereum.test_anvil)
tool_test(NAME "a run of real messages does not start without the opt-in, or with a wrong hash"
  TIMEOUT 100 SLOW COMMAND real_messages_test.py Ethereum.test_first_request)
tool_test(NAME "a driver that replays a message, changes the slot or hangs does not pass"
  TIMEOUT 150 SLOW COMMAND real_messages_test.py Ethereum.test_lying_driver)
tool_test(NAME "explore finds a height that is signed again after a crash, and passes the twin"
  TIMEOUT 1800 SLOW COMMAND real_messages_test.py Explored.test_votes)
tool_test(NAME "explore passes three wallets of bitcoind as a 2-of-3 PSBT multisig"
  TIMEOUT 900 SLOW COMMAND real_messages_test.py Multisig.test_explored)
tool_test(NAME "a multisig whose wallets have every key fails below its threshold"
  TIMEOUT 150 SLOW COMMAND real_messages_test.py Multisig.test_wallets_with_every_key)
