# `roulette compare chaos/experiments/compare-signer-kill.yaml`: one signer dies every second and is started again.
title: One signer is killed every second
description: >-
  A signer is killed with SIGKILL once a second and restarted half a second later, under the same load and at the
  same times for every scheme. Threshold schemes have spare signers; musig2, single and hsm have none and stop.
tags: [compare, sigkill]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 21
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 12, duration_s: 50, undisturbed_s: 15, duplicate_share: 0.05, conflict_share: 0.01, think_ms: 200}
    faults:
      - {target: {role: signer, mode: one}, trigger: {every_ms: 1000, jitter_ms: 100}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
    floor: {settled: 600, kills: 25}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
