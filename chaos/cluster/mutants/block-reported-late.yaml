# For `roulette mutants --live`: the ledger gets a block that no longer fits its tip.
title: A coordinator is paused just before it reports a block
description: >-
  The coordinator that follows the chain has fetched a block and is paused before it sends it to the ledger. The other
  coordinator reports that block and the next ones. Then the first one resumes and sends its block.
tags: [planted]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 31
    cluster: {scheme: frost, signers: 3, threshold: 2, coordinators: 2, ledgers: 1, etcd: 1, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 4, duration_s: 6, undisturbed_s: 1, think_ms: 250}
    faults:
      # The other coordinator takes over after at most 500 ms.
      - {target: {role: coordinator, index: [0]}, trigger: {point: coordinator.propose.block_connected.before, process: coordinator-0}, signal: SIGSTOP, recover: {how: continue, after_ms: 3000}}
    floor: {settled: 5, kills: 1, points: 1}
    require: [no-duplicate-payment, no-lost-withdrawal, ledger-replicas-agree, books-balance, chain-matches-ledger]
    expect: progress
