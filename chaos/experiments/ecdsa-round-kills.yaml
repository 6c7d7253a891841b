# Threshold ECDSA, killed in every round. See docs/cluster/threshold-ecdsa.md.
title: Threshold ECDSA signers and coordinators are killed in every round
description: >-
  While a 3-of-5 DKLs23 cluster pays, signers are killed before, while and after they send each of the three rounds, and
  coordinators while they relay them. Seed set-ups are interrupted too, and a member is paused within a session.
tags: [dkls, sigkill, pause]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 8
    cluster: {scheme: dkls, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 6, duration_s: 50, undisturbed_s: 6, duplicate_share: 0.1, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 1}
    faults:
      - {target: {role: signer}, trigger: {point: signer.send.round1.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round1.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.round1.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round1.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round2.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round2.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.round2.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round2.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.round2.before, occurrence: 2}, signal: SIGSTOP, recover: {how: continue, after_ms: 1500}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      # Each of these timed kills leads to new set-ups, in which the next two faults fall.
      - {target: {role: signer}, trigger: {every_ms: 5000, jitter_ms: 1000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.setup_message.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.setup_message.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    floor: {settled: 200, kills: 18, points: 13}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
