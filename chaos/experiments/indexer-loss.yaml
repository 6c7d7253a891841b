# The coordinator that watches the chain (the indexer) is killed when it sees a block, and so is its replacement.
title: The indexer is lost, and then its replacement
description: >-
  The running coordinator with the lowest number follows the chain. It is killed before and after it
  reports a block to the ledger. Then it stays down, and its replacement is killed at the same points
  while withdrawals are requested. A client that retries with its key must get the same payment.
tags: [coordinator, indexer, sigkill]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [3, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 27
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 3, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 4, rate_per_s: 8, duration_s: 50, undisturbed_s: 5, duplicate_share: 0.2, conflict_share: 0.03, think_ms: 250}
    blast_radius: {signers: 0, coordinators: 2, ledgers: 0, etcd: 0, bitcoind: 0}
    faults:
      - {target: {role: coordinator}, trigger: {point: coordinator.watch.block_connected.before, occurrence: 2, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {point: coordinator.watch.block_connected.after, occurrence: 2, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.block_connected.after, occurrence: 2, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      # From 26 s on, coordinator-0 stays down and coordinator-1 watches the chain.
      - {target: {role: coordinator, index: [0]}, trigger: {at_ms: 26000}, signal: SIGKILL, recover: {how: restart, after_ms: 18000}}
      - {target: {role: coordinator}, trigger: {point: coordinator.watch.block_connected.before, occurrence: 1, process: coordinator-1}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {point: coordinator.watch.block_connected.after, occurrence: 1, process: coordinator-1}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator, index: [2]}, trigger: {at_ms: 40000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
    floor: {settled: 150, kills: 7, points: 4}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
