# For `roulette mutants --live`: signers die between the record's emission and its COMMIT.
title: Signers die before the record of a share is written
description: >-
  Kills land before BEGIN of the transaction that holds a signing record: no share of that session may have left.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 21
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 12, undisturbed_s: 2, duplicate_share: 0.1, think_ms: 250}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    floor: {settled: 20, kills: 3, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
