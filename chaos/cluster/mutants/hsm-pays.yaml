# For `roulette mutants --live`: one signer signs with a key in a token, and restarts.
title: A signer with its key in a token pays
description: >-
  One ECDSA key in a SoftHSM token signs before and after its signer dies: the node must take what it signs.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 31
    cluster: {scheme: hsm, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 5, duration_s: 8, undisturbed_s: 2, duplicate_share: 0.1, think_ms: 250}
    blast_radius: {signers: 1}
    faults:
      - {target: {role: signer}, trigger: {at_ms: 4500}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    floor: {settled: 10, kills: 1, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
