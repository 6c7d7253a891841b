# The only signer's token stops responding: first briefly, which the signer waits out, then for longer than its timeout,
# so the signer exits. Its journal record was written before the call that hung. The tool restarts the signer when the
# token responds, and a new session signs the same transaction.
title: The HSM hangs in the middle of a signature
description: >-
  One ECDSA key in a PKCS#11 token that hangs in a call. A hang shorter than the signer's timeout causes a delay, and a
  longer one ends the signer. New requests are refused with 503 meanwhile, and every accepted one is paid exactly once.
tags: [hsm, token]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 13
    cluster: {scheme: hsm, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500, token_patience_ms: 2000}
    workload: {clients: 2, rate_per_s: 8, duration_s: 18, undisturbed_s: 3, duplicate_share: 0.1, think_ms: 200}
    blast_radius: {signers: 1}
    faults:
      - {target: {role: signer}, trigger: {at_ms: 4000}, signal: token-hangs, recover: {how: continue, after_ms: 600}}
      - {target: {role: signer}, trigger: {at_ms: 7000}, signal: token-hangs, recover: {how: continue, after_ms: 4500}}
    floor: {settled: 40, kills: 2, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, signing-policy-respected, quorum-continuity, safe-refusal,
              ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
