# Random kills at random kill points for two minutes. The seed determines the schedule.
title: Random faults within the blast radius
description: >-
  Every half second to two seconds, a random process is killed, stopped or paused at a random kill point. No more
  processes of a role are down than the cluster is designed to survive. Every payment must be made exactly once.
tags: [roulette, sigkill, sigterm, pause]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [3, 1000], provider: {type: roulette, metric: settled_per_second}}
# Change the duration or the pace with `--var NAME=VALUE` (tools/campaign does both).
configuration: {duration_s: 80, settled: 200, kills: 50, signer_ms: 1500, coordinator_ms: 4000, ledger_ms: 5000, pause_ms: 7000, stop_ms: 17000, etcd_ms: 19000, node_ms: 26000, jitter_ms: 1000, away_ms: 400}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 26
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: "${duration_s}", undisturbed_s: 6, duplicate_share: 0.1, conflict_share: 0.03, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 1}
    faults:
      - {target: {role: signer}, trigger: {roulette: {points: ["signer.persist.signing_record.*", "signer.send.partial_signature.*", "signer.send.nonce_batch.*"], every_ms: "${signer_ms}", jitter_ms: "${jitter_ms}"}}, signal: SIGKILL, recover: {how: restart, after_ms: "${away_ms}"}}
      - {target: {role: coordinator}, trigger: {roulette: {points: ["coordinator.propose.withdraw.*", "coordinator.propose.signed.*", "coordinator.send.sign_request.*", "coordinator.broadcast.*", "coordinator.reply.withdrawal.*"], every_ms: "${coordinator_ms}", jitter_ms: "${jitter_ms}"}}, signal: SIGKILL, recover: {how: restart, after_ms: "${away_ms}"}}
      - {target: {role: ledger}, trigger: {roulette: {points: ["ledger.append.command_batch.*", "ledger.apply.command_batch.*", "ledger.persist.*"], every_ms: "${ledger_ms}", jitter_ms: "${jitter_ms}"}}, signal: SIGKILL, recover: {how: restart, after_ms: "${away_ms}"}}
      - {target: {role: signer}, trigger: {every_ms: "${pause_ms}", jitter_ms: "${jitter_ms}"}, signal: SIGSTOP, recover: {how: continue, after_ms: 900}}
      - {target: {role: coordinator}, trigger: {every_ms: "${stop_ms}", jitter_ms: 4000}, signal: SIGTERM, recover: {how: restart, after_ms: "${away_ms}"}}
      - {target: {role: etcd}, trigger: {every_ms: "${etcd_ms}", jitter_ms: 4000}, signal: SIGKILL, recover: {how: restart, after_ms: 1500}}
      - {target: {role: bitcoind}, trigger: {every_ms: "${node_ms}", jitter_ms: 4000}, signal: SIGKILL, recover: {how: restart, after_ms: 700}}
    stop: [{metric: unsettled, above: 600, for_ms: 15000}]
    floor: {settled: "${settled}", kills: "${kills}", points: 20}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, orderly-stop-finishes, ledger-replicas-agree, books-balance,
              chain-matches-ledger, limits-respected]
    expect: progress
