# The last signer dies as soon as a share of it has left. Another is paused only briefly: no payment's time
# may depend on how soon a busy machine brings a new Node.js process up to speed.
title: A signer that is not ours dies behind a share
description: What a signer has not written down when its share leaves, it forgets here.
tags: [test]
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 4
    cluster: {scheme: frost-tr, signers: 3, threshold: 2, coordinators: 2, ledgers: 1, etcd: 1, log: etcd, chain: bitcoind, block_interval_ms: 500}
    workload: {clients: 2, rate_per_s: 5, duration_s: 12, undisturbed_s: 3, think_ms: 200}
    blast_radius: {signers: 2}
    faults:
      - {target: {role: signer, mode: fixed, index: [0]}, trigger: {at_ms: 3500}, signal: SIGSTOP, recover: {how: continue, after_ms: 800}}
      - {target: {role: signer, mode: fixed, index: [2]}, trigger: {point: signer.send.partial_signature.after, occurrence: 3}, signal: SIGKILL, recover: {how: restart, after_ms: 300}}
    require: [share-has-its-record, nonce-never-reused]
    expect: progress
