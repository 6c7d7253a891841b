# For `roulette mutants --live`: both signers of a threshold ECDSA wallet restart together.
title: Both signers of a threshold ECDSA wallet restart
description: >-
  A 2-of-2 wallet signs before and after both signers are killed. No nonce of the first start may come back.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 41
    cluster: {scheme: dkls, signers: 2, threshold: 2, coordinators: 1, ledgers: 1, etcd: 1, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 1, rate_per_s: 0, duration_s: 7, undisturbed_s: 2, think_ms: 250}
    faults:
      - {target: {role: signer, mode: all}, trigger: {at_ms: 3000}, signal: SIGKILL, recover: {how: restart, after_ms: 200}, over_budget: true}
    floor: {settled: 4, kills: 2, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, share-has-its-record, nonce-never-reused]
    expect: progress
