# Ten times the payments of run_ten_thousand.yaml, for `tools/measure-evidence` (docs/PERFORMANCE.md). Too long for a test.
title: 145,000 withdrawals under kills
description: A 3-of-5 cluster pays 300 withdrawals a second while signers, coordinators and a replica die.
tags: [large]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 11
    cluster: {scheme: frost, signers: 5, threshold: 3, coordinators: 2, ledgers: 3, log: etcd, chain: bitcoind}
    workload: {clients: 0, rate_per_s: 300, duration_s: 490, undisturbed_s: 10, duplicate_share: 0.1, conflict_share: 0.03, min_amount_sat: 5000, max_amount_sat: 15000}
    blast_radius: {signers: 2, coordinators: 1, ledgers: 1}
    faults:
      - {target: {role: signer}, trigger: {every_ms: 18000, jitter_ms: 2000}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: coordinator}, trigger: {every_ms: 62000, jitter_ms: 2000}, signal: SIGKILL, recover: {how: restart, after_ms: 400}}
      - {target: {role: ledger}, trigger: {at_ms: 60000}, signal: SIGKILL, recover: {how: restart, after_ms: 500}}
    floor: {settled: 144000, kills: 25, points: 1}
    expect: progress
