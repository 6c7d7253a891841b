# Kills ledger replicas around every step of a log entry, then each etcd member, including the leader.
title: Ledger replicas and etcd members are killed
description: >-
  Replicas are killed while they append, apply, write and respond. Each of the three etcd members is killed once,
  including the leader. The log must keep its order, all replicas the same state, and each idempotency key its response.
tags: [ledger, etcd, sigkill]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [3, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 23
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 54, undisturbed_s: 5, duplicate_share: 0.1, conflict_share: 0.03, think_ms: 250}
    blast_radius: {signers: 0, coordinators: 0, ledgers: 1, etcd: 1, bitcoind: 0}
    faults:
      - {target: {role: ledger}, trigger: {point: ledger.append.command_batch.before, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.append.command_batch.after, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.apply.command_batch.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.apply.command_batch.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.persist.tables.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.persist.tables.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.applied.before, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.applied.during, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.applied.after, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.query_result.before, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.query_result.during, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.query_result.after, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.feed.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.feed.during, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.send.feed.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: etcd, index: [0]}, trigger: {at_ms: 24000}, signal: SIGKILL, recover: {how: restart, after_ms: 1500}}
      - {target: {role: etcd, index: [1]}, trigger: {at_ms: 31000}, signal: SIGKILL, recover: {how: restart, after_ms: 1500}}
      - {target: {role: etcd, index: [2]}, trigger: {at_ms: 38000}, signal: SIGKILL, recover: {how: restart, after_ms: 1500}}
      - {target: {role: ledger}, trigger: {at_ms: 45000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
    floor: {settled: 150, kills: 14, points: 12}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, orderly-stop-finishes, ledger-replicas-agree, books-balance,
              chain-matches-ledger, limits-respected]
    expect: progress
