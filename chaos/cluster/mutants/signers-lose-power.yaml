# For `roulette mutants --live`: signers lose what they had not synced, right behind a share.
title: Signers lose their power when a share has just left
description: >-
  What a signer never synced is gone with its power. A share that left must have its record all the same: its journal
  says so after the restart, and the ledger knows how long the journal was.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 28
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.1, think_ms: 250}
    faults:
      - {target: {role: signer, index: [0]}, trigger: {point: signer.send.partial_signature.after, occurrence: 2}, signal: power-loss, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer, index: [1]}, trigger: {point: signer.send.partial_signature.after, occurrence: 2}, signal: power-loss, recover: {how: restart, after_ms: 300}}
    floor: {settled: 20, kills: 2, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
