# `roulette compare chaos/experiments/compare-signer-loss.yaml`: a signer dies and nobody starts it again.
title: A signer is lost permanently
description: >-
  One signer is killed and stays down. A threshold scheme continues with the others. A scheme that
  needs every signer must then refuse new payments, sign nothing, and lose no accepted payment.
tags: [compare, refusal]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 22
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 10, duration_s: 30, undisturbed_s: 12, duplicate_share: 0.05, conflict_share: 0.01, think_ms: 200}
    faults:
      - {target: {role: signer, mode: one}, trigger: {at_ms: 15000}, signal: SIGKILL, recover: {how: none}}
    floor: {settled: 300, kills: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
