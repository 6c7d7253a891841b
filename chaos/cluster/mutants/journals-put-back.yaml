# For `roulette mutants --live`: two journals are lost.
title: A signer's journal is put back, another one's is lost
description: >-
  Both signers must be quarantined by what the ledger keeps of their journals, and sign nothing more.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 29
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.2, conflict_share: 0.02, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 1}
    faults:
      - {target: {role: signer, index: [1]}, trigger: {at_ms: 5000}, signal: SIGKILL, recover: {how: rolled-back, after_ms: 300}}
      - {target: {role: signer, index: [3]}, trigger: {at_ms: 8000}, signal: SIGKILL, recover: {how: wiped, after_ms: 300}}
    floor: {settled: 20, kills: 2, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
