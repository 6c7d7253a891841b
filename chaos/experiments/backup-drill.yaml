# All signers lose their shares at once. Each restores its share from a backup, and payments continue.
title: All key shares are lost and restored from backups
description: >-
  The signers of a 3-of-5 cluster generated their key together. During payments, all five are killed
  at once and their shares are deleted. Each restores its own share from its host key and the recovery
  data, which were backed up at key generation. Nothing may be signed until three are back. Then two
  are killed, and then two others, so that each of the five restored shares is needed for a payment.
tags: [signer, backup, restore, drill]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 31
    cluster: {scheme: frost, keys: dkg, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 45, undisturbed_s: 5, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 250}
    faults:
      - {target: {role: signer, mode: all}, trigger: {at_ms: 6000}, signal: SIGKILL, recover: {how: restored, after_ms: 2000}, over_budget: true}
      - {target: {role: signer, index: [0, 1]}, trigger: {at_ms: 19000}, signal: SIGKILL, recover: {how: restart, after_ms: 2000}}
      - {target: {role: signer, index: [2, 3]}, trigger: {at_ms: 31000}, signal: SIGKILL, recover: {how: restart, after_ms: 2000}}
    floor: {settled: 100, kills: 9}
    # A violation of quorum-continuity also fails the run. It is not required here: on a slow machine it may have nothing to check.
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected, safe-refusal,
              orderly-stop-finishes, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: refusal
