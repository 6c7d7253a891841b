# For `roulette mutants --live`: replicas restart and lag.
title: Replicas of the ledger die and stand still
description: >-
  Each replica is killed or paused in turn: it replays, and another one proposes meanwhile.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 28
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.2, conflict_share: 0.02, think_ms: 250}
    faults:
      # Tables are written four times a second at most.
      - {target: {role: ledger, index: [0]}, trigger: {point: ledger.persist.tables.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger, index: [1]}, trigger: {point: ledger.persist.tables.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger, index: [0]}, trigger: {at_ms: 6000}, signal: SIGSTOP, recover: {how: continue, after_ms: 800}}
      # This one fires after duration_s on any machine: the hunt keeps the load going for it.
      - {target: {role: ledger, index: [2]}, trigger: {point: ledger.persist.tables.after, occurrence: 20}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger, index: [0]}, trigger: {at_ms: 10000}, signal: SIGSTOP, recover: {how: continue, after_ms: 800}}
    floor: {settled: 20, kills: 5, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
