# The only signer's token is removed, loses its sessions, refuses calls and is slow. A PKCS#11 module in front of SoftHSM
# injects each fault and records the calls that it affects. A fault that affects no call is not proven.
title: The HSM fails while payments wait for it
description: >-
  One ECDSA key in a PKCS#11 token. While the token fails, nothing is signed, new requests are refused with
  503 and accepted ones wait. When the token works again, every accepted request is paid exactly once.
tags: [hsm, token]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 11
    cluster: {scheme: hsm, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 8, duration_s: 34, undisturbed_s: 3, duplicate_share: 0.1, think_ms: 200}
    blast_radius: {signers: 1}
    faults:
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: token-refusing, recover: {how: continue, after_ms: 2000}}
      - {target: {role: signer}, trigger: {at_ms: 15000}, signal: token-removed, recover: {how: continue, after_ms: 2500}}
      - {target: {role: signer}, trigger: {at_ms: 20000}, signal: token-session-lost, recover: {how: continue, after_ms: 2000}}
      - {target: {role: signer}, trigger: {at_ms: 25000}, signal: token-slow, recover: {how: continue, after_ms: 2000}}
    floor: {settled: 60, kills: 4, points: 2}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, signing-policy-respected, quorum-continuity, safe-refusal,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
