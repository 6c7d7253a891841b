# For `roulette mutants --live`: a replica stands still inside an append, and its decision grows old.
title: A replica stands still between its decision and its append
description: >-
  The replica that proposes is paused before an append: the log moves on meanwhile, and what it had decided is stale.
  Then another replica loses its tables and reads the whole log again.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 28
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 8, undisturbed_s: 1, duplicate_share: 0.2, conflict_share: 0.02, think_ms: 250}
    faults:
      # Only replica 0 appends while it is up.
      - {target: {role: ledger, index: [0]}, trigger: {point: ledger.append.command_batch.before, occurrence: 2}, signal: SIGSTOP, recover: {how: continue, after_ms: 1000}}
      - {target: {role: ledger, index: [0]}, trigger: {point: ledger.append.command_batch.before, occurrence: 2}, signal: SIGSTOP, recover: {how: continue, after_ms: 1000}}
      - {target: {role: ledger, index: [0]}, trigger: {point: ledger.append.command_batch.before, occurrence: 2}, signal: SIGSTOP, recover: {how: continue, after_ms: 1000}}
      # A replica ignores an entry that it has applied, so only a replay is sure to meet one that was overwritten.
      - {target: {role: ledger, index: [2]}, trigger: {point: ledger.persist.tables.after, occurrence: 4}, signal: SIGKILL, recover: {how: wiped, after_ms: 300}}
    floor: {settled: 20, kills: 4, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
