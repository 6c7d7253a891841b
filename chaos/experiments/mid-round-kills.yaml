# The main experiment: kills every role during signing rounds, while payments are being made.
title: Signers, coordinators, the ledger and the node are killed during signing rounds
description: >-
  While a 3-of-5 cluster pays, processes are killed between nonce and share, share and signature,
  signature and broadcast, and append and apply. At the end three of the five signers are paused:
  the cluster must refuse requests, and then recover.
tags: [main, sigkill, sigterm, pause]
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - {type: probe, name: settle-rate, tolerance: [5, 1000], provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 7
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 4, rate_per_s: 8, duration_s: 64, undisturbed_s: 8, duplicate_share: 0.1, conflict_share: 0.03, think_ms: 250}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 1}
    faults:
      # Signers: before and after writing the journal record and sending the share, and while sending new nonces.
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.withdraw.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: ledger}, trigger: {point: ledger.append.command_batch.before, occurrence: 3, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.withdraw.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.during, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: signer}, trigger: {point: signer.send.partial_signature.after, occurrence: 2}, signal: SIGTERM, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.before, occurrence: 4}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: signer, mode: fixed, value: 2}, trigger: {point: signer.persist.signing_record.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 600}}
      - {target: {role: coordinator}, trigger: {point: coordinator.send.sign_request.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: ledger}, trigger: {point: ledger.append.command_batch.after, occurrence: 2, process: ledger-0}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer}, trigger: {point: signer.send.nonce_batch.before, occurrence: 1}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.signed.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: signer}, trigger: {point: signer.persist.signing_record.after, occurrence: 2}, signal: SIGSTOP, recover: {how: continue, after_ms: 1200}}
      - {target: {role: coordinator}, trigger: {point: coordinator.propose.signed.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: ledger}, trigger: {point: ledger.apply.command_batch.before, occurrence: 4}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      # A kill during recovery: the timed kill below restarts signer-0, and it is killed again before it serves.
      - {target: {role: signer, index: [0]}, trigger: {point: signer.restore.journal_replayed.after, occurrence: 1}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.broadcast.transaction.before, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: signer}, trigger: {every_ms: 9000, jitter_ms: 2000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {point: coordinator.broadcast.transaction.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: ledger}, trigger: {point: ledger.persist.tables.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.withdrawal.before, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: ledger}, trigger: {point: ledger.apply.command_batch.after, occurrence: 3}, signal: SIGTERM, recover: {how: restart, after_ms: 500}}
      - {target: {role: coordinator}, trigger: {point: coordinator.reply.withdrawal.after, occurrence: 3}, signal: SIGTERM, recover: {how: restart, after_ms: 400}}
      # etcd and the Bitcoin node have no kill points, so their faults are timed.
      - {target: {role: etcd}, trigger: {at_ms: 22000}, signal: SIGKILL, recover: {how: restart, after_ms: 1500}}
      - {target: {role: bitcoind}, trigger: {at_ms: 32000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: ledger}, trigger: {at_ms: 40000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: bitcoind}, trigger: {point: coordinator.broadcast.transaction.after, occurrence: 2}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: signer, index: [0]}, trigger: {at_ms: 51000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      # One more signer than the cluster can lose: it must refuse requests, then recover.
      - {target: {role: signer, mode: fixed, value: 3}, trigger: {at_ms: 58000}, signal: SIGSTOP, recover: {how: continue, after_ms: 4000}, over_budget: true}
    stop: [{metric: unsettled, above: 600, for_ms: 15000}]
    floor: {settled: 300, kills: 25, points: 15}
    expect: progress
