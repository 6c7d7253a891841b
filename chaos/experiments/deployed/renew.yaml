# The built-in cluster as your own system. Start it with cluster_up.py, which prints the command that
# runs this file.
title: The cluster renews its shares while it pays, and a signer is killed meanwhile
description: >-
  Hypothesis: `roulette renew` ends or can be repeated, and each withdrawal is paid once, also with
  the new shares.
tags: [procedure, renewal]
configuration:
  roulette: roulette
  driver: chaos/experiments/deployed/cluster_driver.py
  cluster: runs/up
  rpc: http://127.0.0.1:18443
  cookie: runs/up/.cookie
  kill_at_ms: 4400
parts:
  signer-0: {pid_file: "${cluster}/work/signer-0.pid"}
  signer-1: {pid_file: "${cluster}/work/signer-1.pid"}
  signer-2: {pid_file: "${cluster}/work/signer-2.pid"}
procedures:
  renew:
    command: ["${roulette}", renew, "${cluster}"]
chain: {rpc: "${rpc}", cookie: "${cookie}", mine_every_ms: 500, hold_blocks_s: 2}
payment:
  driver:
    command: [env, "ROULETTE=${roulette}", python3, "${driver}", "${cluster}/work/up.json"]
    idempotent: true
    status: true
  paid_within_s: 45
workload: {clients: 2, rate_per_s: 0, think_ms: 500, duration_s: 25, undisturbed_s: 3}
faults:
  - {target: {procedure: renew}, do: procedure, trigger: {at_ms: 4000}}
  - {target: {part: signer-1}, signal: SIGKILL, trigger: {at_ms: "${kill_at_ms}"}}
