# Simulated power loss: a killed process loses everything that it had not synced to disk.
title: Every kind of process suffers a power loss
description: >-
  SIGKILL leaves the page cache intact, so a commit that was never synced survives it. Here only synced data
  survives. The victims are a signer before it sends its share, each etcd member including the leader, and finally
  all three members at once. The replicas' databases and the node's blocks may lose recent data, and must catch up.
tags: [power-loss, etcd, node]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 31
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 40, undisturbed_s: 5, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.after, occurrence: 2}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.signed.after}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger}, trigger: {point: ledger.persist.tables.after, occurrence: 3}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger}, trigger: {at_ms: 12000}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: etcd, index: [0]}, trigger: {at_ms: 17000}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: etcd, index: [1]}, trigger: {at_ms: 21000}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: etcd, index: [2]}, trigger: {at_ms: 25000}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: bitcoind}, trigger: {at_ms: 29000}, signal: power-loss, recover: {how: restart, after_ms: 500}}
      - {target: {role: etcd, mode: all}, trigger: {at_ms: 34000}, signal: power-loss, recover: {how: restart, after_ms: 500}, over_budget: true}
    floor: {settled: 150, kills: 12, points: 7}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
