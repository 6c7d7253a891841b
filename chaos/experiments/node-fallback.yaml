# Two Bitcoin nodes: the primary is paused, then killed, then the fallback is killed. Payments continue on the remaining
# node. quorum-continuity checks that each signed payment reaches a node in time while one of them is up.
title: The primary Bitcoin node hangs and is killed, and a second one takes over
description: >-
  Hypothesis: if the primary node hangs, is killed or is restarted, payments continue through the
  fallback node. No payment is lost, made twice or left on the node that is down.
tags: [node, fallback]
steady-state-hypothesis:
  title: while one of two nodes serves, every signed payment is broadcast in time
  probes:
    - {type: probe, name: settle-rate, tolerance: [3, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 23
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, nodes: 2}
    workload: {clients: 4, rate_per_s: 8, duration_s: 56, undisturbed_s: 8, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    faults:
      - {target: {role: bitcoind, index: [0]}, trigger: {at_ms: 10000}, signal: SIGSTOP, recover: {how: continue, after_ms: 9000}}
      - {target: {role: bitcoind, index: [0]}, trigger: {at_ms: 24000}, signal: SIGKILL, recover: {how: restart, after_ms: 5000}}
      - {target: {role: bitcoind, index: [0]}, trigger: {point: coordinator.broadcast.transaction.before, occurrence: 300}, signal: SIGKILL, recover: {how: restart, after_ms: 4000}}
      - {target: {role: bitcoind, index: [1]}, trigger: {at_ms: 48000}, signal: SIGKILL, recover: {how: restart, after_ms: 4000}}
    floor: {settled: 200, kills: 4, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
