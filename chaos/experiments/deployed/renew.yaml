# The built-in cluster as your own system. In a copy of this folder, with `roulette` on the PATH,
# start `python3 cluster_up.py`. It prints the command that runs this file.
title: The cluster renews its shares while it pays, and a signer is killed meanwhile
description: >-
  Hypothesis: `roulette renew` ends or can be repeated, and each withdrawal is paid once, also with
  the new shares.
tags: [procedure, renewal]
configuration:
  node_port: 18443
  kill_at_ms: 4400
parts:
  signer-0: {pid_file: "runs/cluster/work/signer-0.pid", executable: runs/cluster/work/signer}
  signer-1: {pid_file: "runs/cluster/work/signer-1.pid", executable: runs/cluster/work/signer}
  signer-2: {pid_file: "runs/cluster/work/signer-2.pid", executable: runs/cluster/work/signer}
procedures:
  renew:
    command: [roulette, renew, runs/cluster]
    repeatable: true
chain:
  rpc: "http://127.0.0.1:${node_port}"
  cookie: runs/cluster/work/node.cookie
  mine_every_ms: 500
  hold_blocks_s: 2
payment:
  driver:
    command: [python3, cluster_driver.py, "runs/cluster/work/up.json"]
    idempotent: true
    status: true
  paid_within_s: 45
workload: {clients: 2, rate_per_s: 0, think_ms: 500, duration_s: 25, undisturbed_s: 3}
faults:
  - {target: {procedure: renew}, do: procedure, trigger: {at_ms: 4000}}
  - {target: {part: signer-1}, signal: SIGKILL, trigger: {at_ms: "${kill_at_ms}"}}
