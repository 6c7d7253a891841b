# The active coordinator is killed at every step between a client's request and the response. The other one takes over.
title: The coordinator is killed at every step from planning to response
description: >-
  Of two coordinators, the one that reaches the kill point is killed: while it plans, requests nonces and shares,
  records the signature, broadcasts, sees the block and responds. The other takes over. No request may be paid twice.
tags: [coordinator, sigkill]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [3, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 22
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 4, rate_per_s: 8, duration_s: 66, undisturbed_s: 5, duplicate_share: 0.15, conflict_share: 0.03, think_ms: 250}
    blast_radius: {signers: 0, coordinators: 1, ledgers: 0, etcd: 0, bitcoind: 0}
    faults:
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.withdraw.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.withdraw.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.nonce_request.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.nonce_request.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.nonce_request.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.signed.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.signed.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.broadcast.transaction.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.broadcast.transaction.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.broadcast.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.broadcast.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.watch.block_connected.before, occurrence: 1, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.watch.block_connected.after, occurrence: 1, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.block_connected.before, occurrence: 1, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.block_connected.after, occurrence: 1, process: coordinator-0}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.withdrawal.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.withdrawal.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.status.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.status.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      # A coordinator that is killed while it reads the ledger back: the timed kill below makes it start again.
      - {target: {role: coordinator, index: [0]}, trigger: {point: coordinator.restore.ledger_read.after, occurrence: 1}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator, index: [0]}, trigger: {at_ms: 58000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    floor: {settled: 150, kills: 20, points: 20}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
