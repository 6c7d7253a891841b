# For `roulette mutants --live`: the node dies and comes back without its last blocks and mempool.
title: The node forgets blocks that held payments
description: >-
  A kill un-mines every block since the last flush: their payments must be sent again.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 23
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 14, undisturbed_s: 2, duplicate_share: 0.1, think_ms: 250}
    faults:
      - {target: {role: bitcoind}, trigger: {at_ms: 7000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
    floor: {settled: 20, kills: 1, points: 1, unmined_payments: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
