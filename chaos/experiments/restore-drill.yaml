# A signer's disk is wiped. The others create a new share and journal for it while payments continue, and it signs again.
title: A signer that lost everything signs again
description: >-
  While a 3-of-5 cluster pays, a signer is killed and loses its share, journal and keys. The others
  renew the shares of the same key together with it. Then two of them are killed at once, so that
  every payment needs the restored signer. No share from before the renewal may be used.
tags: [signer, restore, drill]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 24
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 45, undisturbed_s: 5, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 0}
    faults:
      - {target: {role: signer, index: [1]}, trigger: {point: signer.persist.signing_record.after, occurrence: 10}, signal: SIGKILL, recover: {how: renewed, after_ms: 500}}
      - {target: {role: signer, index: [0, 2]}, trigger: {at_ms: 32000}, signal: SIGKILL, recover: {how: restart, after_ms: 5000}}
    floor: {settled: 150, kills: 3, points: 2}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, orderly-stop-finishes, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
