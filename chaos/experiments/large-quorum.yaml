# 67 of 100 signers must sign; 33 are killed at once and restarted. All 100 run on this machine.
title: A third of 100 signers is killed
description: >-
  A 67-of-100 cluster pays while 33 of its signers, as many as it can spare, are killed and restarted.
  All processes share this machine's cores, so the latencies are not those of 100 machines.
tags: [signer, sigkill, large]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 28
    cluster: {scheme: frost, signers: 100, threshold: 67, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 2, rate_per_s: 2, duration_s: 48, undisturbed_s: 18, duplicate_share: 0.1, conflict_share: 0.03, think_ms: 250}
    blast_radius: {signers: 33, coordinators: 0, ledgers: 0, etcd: 0, bitcoind: 0}
    faults:
      - {target: {role: signer, mode: fixed, value: 33}, trigger: {at_ms: 20000}, signal: SIGKILL, recover: {how: restart, after_ms: 20000}}
    floor: {settled: 80, kills: 33, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
