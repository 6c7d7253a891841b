# For the size of what follows: bundle, verify, report (docs/audit/evidence.md). Too long for a test. Small
# amounts: of the default ones the wallet pays about 5,700 withdrawals and then rejects.
title: Ten thousand withdrawals under kills
description: A 3-of-5 cluster pays ten thousand times while signers, coordinators, a replica and the node die.
tags: [large]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 11
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 8, rate_per_s: 20, duration_s: 250, undisturbed_s: 10, duplicate_share: 0.1, conflict_share: 0.03, think_ms: 200, min_amount_sat: 10000, max_amount_sat: 100000}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1, etcd: 1, bitcoind: 1}
    faults:
      - {target: {role: signer}, trigger: {every_ms: 9000, jitter_ms: 2000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {every_ms: 31000, jitter_ms: 2000}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: ledger}, trigger: {at_ms: 60000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
      - {target: {role: bitcoind}, trigger: {at_ms: 120000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
    floor: {settled: 10000, kills: 25, points: 1}
    expect: progress
