# An experiment of Quorum Roulette: a cluster, a load, faults, and what must hold.
#   roulette run FILE --dry-run      the drawn schedule, without starting anything
#   roulette run FILE                exit 0 pass, 1 fail, 2 inconclusive, 64 this file is wrong
# Keys and values: docs/schemas/experiment.schema.json. Kill points: roulette killpoints.
title: One signer and one coordinator die while payments go out
description: >-
  Say here what you expect, in words that an auditor understands.
tags: [mine]
# The load's metrics must be within the tolerance, before the first fault and over the whole run.
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - type: probe
      name: settle-rate
      tolerance: [3, 1000]
      provider: {type: roulette, metric: settled_per_second}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1                      # the same seed draws the same victims and moments
    cluster:
      scheme: frost              # frost, frost-tr, dkls, musig2, single or hsm
      signers: 5
      threshold: 3               # more than half of the signers
      coordinators: 2
      ledgers: 3                 # ledger replicas
      nodes: 1                   # 2: coordinators fall back to the second Bitcoin node
      block_interval_ms: 1000
    workload:
      clients: 4                 # each sends, waits for the answer, thinks, sends
      rate_per_s: 8              # more requests, at a fixed rate
      duration_s: 30
      undisturbed_s: 8           # baseline: no fault during this time
      duplicate_share: 0.1       # sent to two coordinators at once
      conflict_share: 0.02       # another payload under a used key, which must be refused
    blast_radius: {signers: 2, coordinators: 1}   # the most that may be down at once
    faults:
      # Inside a signing round: the record is durable, the share has not left.
      - target: {role: signer}
        trigger: {point: signer.persist.signing_record.after, occurrence: 3}
        signal: SIGKILL          # or SIGTERM, SIGSTOP (with recover: {how: continue, ...})
        recover: {how: restart, after_ms: 300}
      - target: {role: coordinator}
        trigger: {point: coordinator.send.sign_request.after, occurrence: 4}
        signal: SIGKILL
        recover: {how: restart, after_ms: 400}
      # Repeatedly, on a timer.
      - target: {role: signer}
        trigger: {every_ms: 6000, jitter_ms: 1500}
        signal: SIGKILL
        recover: {how: restart, after_ms: 300}
    # Below these counts, the verdict is inconclusive.
    floor: {settled: 100, kills: 4, points: 2}
    # What must be shown: where no `require: [...]` names invariants (docs/cluster/invariants.md), all that
    # the faults above can trigger.
    expect: progress
