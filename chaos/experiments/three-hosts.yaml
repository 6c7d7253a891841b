# The three-machine layout of docs/cluster/deploying.md, with each machine cut off in turn. tools/three-hosts runs this file.
title: Each of three hosts is cut off in turn
description: >-
  The processes are spread over three hosts as `roulette deploy` spreads them. Each host loses its network for ten
  seconds, under load. The other two must keep paying, and no payment may be lost or made twice.
tags: [sites, partition]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 45
    cluster:
      scheme: frost
      signers: 5
      threshold: 3
      coordinators: 3
      ledgers: 3
      log: etcd
      chain: bitcoind
      nodes: 2
      sites: [a, b, c]
    workload: {clients: 4, rate_per_s: 4, duration_s: 74, undisturbed_s: 8, duplicate_share: 0.1, conflict_share: 0.02, think_ms: 500}
    faults:
      - {target: {site: a}, trigger: {at_ms: 8000}, do: partition, for_ms: 10000}
      - {target: {site: b}, trigger: {at_ms: 30000}, do: partition, for_ms: 10000}
      - {target: {site: c}, trigger: {at_ms: 52000}, do: partition, for_ms: 10000}
    floor: {settled: 30}
    require: [no-duplicate-payment, no-lost-withdrawal, no-partial-transaction, idempotency-key-respected,
              no-conflicting-signature, share-has-its-record, nonce-never-reused, signing-policy-respected,
              quorum-continuity, ledger-replicas-agree, books-balance, chain-matches-ledger, limits-respected]
    expect: progress
