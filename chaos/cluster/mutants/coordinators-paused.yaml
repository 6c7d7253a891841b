# For `roulette mutants --live`: two coordinators sign one template.
title: Coordinators stand still while they sign
description: >-
  A coordinator that is paused with a session open is presumed dead; another one signs the same template, and the first one goes on.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 26
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.2, conflict_share: 0.02, think_ms: 250}
    faults:
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.after, occurrence: 3}, signal: SIGSTOP, recover: {how: continue, after_ms: 900}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.after, occurrence: 6}, signal: SIGSTOP, recover: {how: continue, after_ms: 900}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.after, occurrence: 9}, signal: SIGSTOP, recover: {how: continue, after_ms: 900}}
    floor: {settled: 20, kills: 3, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
