# For `roulette mutants --live`: signers restart and hand out nonces again.
title: Signers restart, each more than once
description: >-
  A restarted signer hands out new nonces and signs: none of them may be one of its former life.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 24
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.1, think_ms: 250}
    faults:
      - {target: {role: signer, index: [0]}, trigger: {at_ms: 3000}, signal: SIGKILL, recover: {how: restart, after_ms: 200}}
      - {target: {role: signer, index: [1]}, trigger: {at_ms: 5000}, signal: SIGKILL, recover: {how: restart, after_ms: 200}}
      - {target: {role: signer, index: [2]}, trigger: {at_ms: 7000}, signal: SIGKILL, recover: {how: restart, after_ms: 200}}
    floor: {settled: 20, kills: 3, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
