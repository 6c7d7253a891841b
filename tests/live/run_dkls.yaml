# Threshold ECDSA in the daemons, with a kill in each of its rounds.
title: A short run with dkls
description: A 2-of-3 cluster signs with dkls while signers, a coordinator and the node die or pause.
tags: [test]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 4
    cluster: {scheme: dkls, signers: 3, threshold: 2, coordinators: 2, ledgers: 1, etcd: 1, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 5, duration_s: 12, undisturbed_s: 3, duplicate_share: 0.2, conflict_share: 0.1, think_ms: 200}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.nonce_batch.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round2.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.broadcast.transaction.before, occurrence: 1}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {at_ms: 5500}, signal: SIGTERM, recover: {how: restart, after_ms: 300}}
      - {target: {role: bitcoind}, trigger: {at_ms: 7500}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    floor: {settled: 15, kills: 6, points: 5}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
