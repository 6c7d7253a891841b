# A signer's disk is rolled back while it is down. It must stop signing, and counts as down.
title: A signer's disk is rolled back
description: >-
  Twice, a signer is killed after it wrote a record, and restarts with the older half of its journal. The
  ledger has newer signatures from it, so it is quarantined before it signs. The other three continue.
tags: [signer, quarantine, disk]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [4, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 25
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 24, undisturbed_s: 5, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 0, etcd: 0, bitcoind: 0}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 10}, signal: SIGKILL, recover: {how: rolled-back, after_ms: 500}}
      - {target: {role: signer}, trigger: {at_ms: 12000}, signal: SIGKILL, recover: {how: rolled-back, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {at_ms: 17000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
    floor: {settled: 80, kills: 3, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
