# For `roulette mutants --live`: coordinators die with their answer unsent, so clients ask again.
title: Clients ask again, here and at the other coordinator
description: >-
  Kills land after the template and the first shares exist and before the client has its answer; many requests are sent twice on purpose.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 22
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.4, conflict_share: 0.05, think_ms: 250}
    faults:
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.withdrawal.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.withdrawal.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
    floor: {settled: 20, kills: 3, points: 2}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
