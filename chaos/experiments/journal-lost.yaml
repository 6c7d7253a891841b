# One signer is rolled back and another loses its journal: both must stop signing. Ledger replicas lose their databases too.
title: Signers and replicas restart without their records
description: >-
  While a 3-of-5 cluster pays, one signer loses the newer half of its journal and another loses all of
  it. The ledger must detect both, and they count as down. The other three continue to pay under further
  kills. One replica's database is wiped and another's is rolled back: both catch up from the log.
tags: [quarantine]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 5
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 4, rate_per_s: 8, duration_s: 20, undisturbed_s: 4, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 200}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 1}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 8}, signal: SIGKILL, recover: {how: rolled-back, after_ms: 300}}
      - {target: {role: signer}, trigger: {at_ms: 8000}, signal: SIGKILL, recover: {how: wiped, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {at_ms: 11000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger}, trigger: {at_ms: 13000}, signal: SIGKILL, recover: {how: wiped, after_ms: 500}}
      - {target: {role: ledger}, trigger: {at_ms: 16000}, signal: SIGTERM, recover: {how: rolled-back, after_ms: 500}}
    floor: {settled: 60, kills: 5, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              orderly-stop-finishes, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
