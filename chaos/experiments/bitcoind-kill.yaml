# The node is killed and loses blocks. Confirmed payments become unconfirmed and must be rebroadcast unchanged.
title: The primary Bitcoin node is killed and restarted
description: >-
  Hypothesis: if the primary node is killed and restarted the wallet still creates and signs transactions without
  data loss or double-spend. A kill loses the mempool and un-mines every block since the node's last flush.
tags: [node, reorg]
steady-state-hypothesis:
  title: >-
    if the primary node is killed and restarted the wallet still creates and signs transactions without data loss or
    double-spend
  probes:
    - {type: probe, name: settle-rate, tolerance: [3, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 13
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 40, undisturbed_s: 8, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    faults:
      - {target: {role: bitcoind}, trigger: {at_ms: 14000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: bitcoind}, trigger: {point: coordinator.broadcast.transaction.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 1000}}
      - {target: {role: bitcoind}, trigger: {at_ms: 30000}, signal: SIGKILL, recover: {how: restart, after_ms: 2000}}
    floor: {settled: 150, kills: 3, points: 2, unmined_payments: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
