# For `roulette mutants --live`: a member of a threshold ECDSA session is killed within its rounds.
title: A threshold ECDSA signer is killed in rounds 1 and 2
description: >-
  A 2-of-3 wallet pays while members of open sessions are killed. Each such session must start again at once.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 42
    cluster: {scheme: dkls, signers: 3, threshold: 2, coordinators: 1, ledgers: 1, etcd: 1, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 6, duration_s: 14, undisturbed_s: 3, think_ms: 250}
    faults:
      - {target: {role: signer}, trigger: {point: signer.send.round1.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 200}}
      - {target: {role: signer}, trigger: {point: signer.send.round2.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 200}}
    floor: {settled: 20, kills: 2, points: 2}
    require: [no-duplicate-payment, no-lost-withdrawal, share-has-its-record, nonce-never-reused, quorum-continuity]
    expect: progress
