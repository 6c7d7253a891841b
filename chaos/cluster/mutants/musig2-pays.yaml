# For `roulette mutants --live`: three signers, all of whom sign, with nonces of MuSig2.
title: Three signers pay with musig2
description: >-
  Sessions follow each other, some behind a restart of a signer: none may spend a nonce that another one spent.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 32
    cluster: {scheme: musig2, signers: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 5, duration_s: 8, undisturbed_s: 2, duplicate_share: 0.1, think_ms: 250}
    blast_radius: {signers: 1}
    faults:
      - {target: {role: signer}, trigger: {at_ms: 4500}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    floor: {settled: 10, kills: 1, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
