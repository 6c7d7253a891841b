# Signers get SIGTERM, then SIGKILL, then SIGKILL without a restart. Two stay down, exactly n - t.
title: Up to n - t signers are stopped, killed and left down
description: >-
  An operator's escalation on a 3-of-5 cluster: SIGTERM and a restart, SIGKILL at every step of the round and a restart,
  then SIGKILL without one until exactly the threshold is left. Payments go on throughout.
tags: [signer, sigterm, sigkill, escalation]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [4, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 21
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 46, undisturbed_s: 6, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 0, ledgers: 0, etcd: 0, bitcoind: 0}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.before, occurrence: 2}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {at_ms: 11000}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.before, occurrence: 6}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 8}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.during, occurrence: 8}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {at_ms: 19000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer, index: [1]}, trigger: {at_ms: 34000}, signal: SIGKILL, recover: {how: none}}
      - {target: {role: signer, index: [3]}, trigger: {at_ms: 39000}, signal: SIGKILL, recover: {how: none}}
    floor: {settled: 150, kills: 6, points: 5}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              orderly-stop-finishes, quorum-continuity, ledger-replicas-agree, books-balance,
              chain-matches-ledger, limits-respected]
    expect: progress
