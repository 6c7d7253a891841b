# Ninety minutes of payments under about two kills a second. See docs/guides/long-runs.md.
title: Ninety minutes, 100,000 payments and 10,000 kills
description: >-
  A 4-of-7 cluster pays for 90 minutes while signers are killed inside signing rounds. Coordinators, ledger replicas, etcd
  members and the Bitcoin node are killed too, processes are paused, and the network is cut and delayed. Meanwhile the
  ledger writes snapshots and trims its log. Every payment must be made exactly once.
tags: [soak, sigkill, sigterm, pause, network]
# For a shorter trial: --var duration_s=400 --var settled=7000 --var kills=600
configuration: {duration_s: 5400, settled: 100000, kills: 10000}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 60
    # Three signers may be down at once. Two would not keep up with the kills once the journals are long.
    cluster: {scheme: frost, signers: 7, threshold: 4, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 2000}
    # The amounts are small because the wallet holds about 57 BTC.
    workload: {clients: 0, rate_per_s: 18.7, duration_s: "${duration_s}", undisturbed_s: 30, duplicate_share: 0.05, conflict_share: 0.01, min_amount_sat: 5000, max_amount_sat: 15000}
    blast_radius: {signers: 3, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 1}
    faults:
      - {target: {role: signer}, trigger: {roulette: {points: ["signer.persist.signing_record.*", "signer.send.partial_signature.*"], every_ms: 540, jitter_ms: 100}}, signal: SIGKILL, recover: {how: restart, after_ms: 0}}
      - {target: {role: coordinator}, trigger: {roulette: {points: ["coordinator.propose.withdraw.*", "coordinator.propose.signed.*", "coordinator.send.sign_request.*", "coordinator.broadcast.*", "coordinator.reply.withdrawal.*"], every_ms: 23000, jitter_ms: 1000}}, signal: SIGKILL, recover: {how: restart, after_ms: 100}}
      - {target: {role: ledger}, trigger: {roulette: {points: ["ledger.apply.command_batch.*", "ledger.persist.tables.*"], every_ms: 370000, jitter_ms: 5000}}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: etcd}, trigger: {every_ms: 410000, jitter_ms: 5000}, signal: SIGKILL, recover: {how: restart, after_ms: 1000}}
      # A killed node loses every block since its last orderly stop. Here these are the blocks of 3 to 30 s.
      - {target: {role: bitcoind}, trigger: {every_ms: 520000}, signal: SIGTERM, recover: {how: restart, after_ms: 300}}
      - {target: {role: bitcoind}, trigger: {every_ms: 523000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {every_ms: 29000, jitter_ms: 3000}, signal: SIGSTOP, recover: {how: continue, after_ms: 900}}
      - {target: {role: coordinator}, trigger: {every_ms: 170000, jitter_ms: 5000}, signal: SIGSTOP, recover: {how: continue, after_ms: 900}}
      - {target: {role: signer}, trigger: {every_ms: 67000, jitter_ms: 5000}, do: partition, for_ms: 1500}
      - {target: {role: signer}, trigger: {every_ms: 110000, jitter_ms: 5000}, do: black-hole, for_ms: 1500}
      - {target: {role: coordinator}, trigger: {every_ms: 130000, jitter_ms: 5000}, do: network-delay, delay_ms: 20, jitter_ms: 10, for_ms: 3000}
      - {target: {role: etcd}, trigger: {every_ms: 590000, jitter_ms: 5000}, do: partition, for_ms: 3000}
    stop: [{metric: unsettled, above: 5000, for_ms: 60000}]
    floor: {settled: "${settled}", kills: "${kills}", points: 10}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, orderly-stop-finishes, ledger-replicas-agree, books-balance,
              chain-matches-ledger, limits-respected]
    expect: progress
