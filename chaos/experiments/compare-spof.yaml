# `roulette compare chaos/experiments/compare-spof.yaml`: compares each single point of failure with its redundant version.
# The log is not trimmed: a single replica with a wiped database needs the whole log for the run to be checked.
title: Single points of failure one after the other
description: >-
  A signer, a coordinator and a ledger replica are killed in turn and restarted three seconds later.
  Then the replica restarts with a wiped database, and a signer with a wiped disk. The cluster has a
  spare of each role; each variant removes one spare, and the last removes all. A signer without its
  journal stops signing: if it was the only one, the cluster must refuse requests from then on.
tags: [compare, spof]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 24
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, snapshot_interval: 0}
    workload: {clients: 4, rate_per_s: 10, duration_s: 44, undisturbed_s: 10, duplicate_share: 0.05, conflict_share: 0.01, think_ms: 200}
    faults:
      - {target: {role: signer, index: [0]}, trigger: {at_ms: 11000}, signal: SIGKILL, recover: {how: restart, after_ms: 3000}}
      - {target: {role: coordinator, index: [0]}, trigger: {at_ms: 17000}, signal: SIGKILL, recover: {how: restart, after_ms: 3000}}
      - {target: {role: ledger, index: [0]}, trigger: {at_ms: 23000}, signal: SIGKILL, recover: {how: restart, after_ms: 3000}}
      - {target: {role: ledger, index: [0]}, trigger: {at_ms: 29000}, signal: SIGKILL, recover: {how: wiped, after_ms: 3000}}
      - {target: {role: signer, index: [0]}, trigger: {at_ms: 36000}, signal: SIGKILL, recover: {how: wiped, after_ms: 3000}}
    floor: {settled: 300, kills: 5}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
    compare:
      variants:
        - {name: redundant}
        - {name: one-signer, cluster: {scheme: single}}
        - {name: one-coordinator, cluster: {coordinators: 1}}
        - {name: one-sqlite-ledger, cluster: {log: sqlite, ledgers: 1}}
        - {name: one-of-each, cluster: {scheme: single, coordinators: 1, log: sqlite, ledgers: 1}}
