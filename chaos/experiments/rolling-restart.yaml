# A rolling upgrade: each signer, coordinator and replica gets SIGTERM and is restarted in turn, while payments are being made.
title: A rolling restart of signers, coordinators and replicas
description: >-
  Each signer, coordinator and replica gets SIGTERM in turn, and is back before the next one stops.
  Each must finish its accepted work and exit cleanly. Payments must continue.
tags: [sigterm, upgrade]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [4, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 24
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 44, undisturbed_s: 5, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    blast_radius: {signers: 1, coordinators: 1, ledgers: 1, etcd: 0, bitcoind: 0}
    faults:
      - {target: {role: signer, index: [0]}, trigger: {at_ms: 6000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer, index: [1]}, trigger: {at_ms: 9500}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer, index: [2]}, trigger: {at_ms: 13000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer, index: [3]}, trigger: {at_ms: 16500}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer, index: [4]}, trigger: {at_ms: 20000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator, index: [0]}, trigger: {at_ms: 23500}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator, index: [1]}, trigger: {at_ms: 27000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger, index: [0]}, trigger: {at_ms: 30500}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger, index: [1]}, trigger: {at_ms: 34000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger, index: [2]}, trigger: {at_ms: 37500}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
    floor: {settled: 150, kills: 10, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              orderly-stop-finishes, quorum-continuity, ledger-replicas-agree, books-balance,
              chain-matches-ledger, limits-respected]
    expect: progress
