# A design of the benchmark of known bugs: see docs/internals/benchmark.md. bugs.json lists the values of `flaw`.
title: Two replicas of a payout service behind HAProxy
description: Every accepted order is paid once.
configuration: {flaw: none, node_port: 28443, node_tap_port: 28500, api_port: 28080, first_port: 28081, second_port: 28082}
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/replicas/node/regtest/.cookie
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/replicas/node, "--port=${node_port}"]
          ready: {tcp: "127.0.0.1:${node_port}", http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"}
        payout-1:
          command: [env, PYTHONPATH=tests/known_bugs, /usr/bin/python3, tests/known_bugs/replicas/service.py,
                    "--flaw=${flaw}", "--port=${first_port}", "--node-port=${node_tap_port}",
                    --cookie=runs/replicas/node/regtest/.cookie, --data=runs/replicas/payout]
          ready: {http: "http://127.0.0.1:${first_port}/health"}
        payout-2:
          command: [env, PYTHONPATH=tests/known_bugs, /usr/bin/python3, tests/known_bugs/replicas/service.py,
                    "--flaw=${flaw}", "--port=${second_port}", "--node-port=${node_tap_port}",
                    --cookie=runs/replicas/node/regtest/.cookie, --data=runs/replicas/payout]
          ready: {http: "http://127.0.0.1:${second_port}/health"}
        haproxy:
          command: [env, "PORT=${api_port}", "FIRST_PORT=${first_port}", "SECOND_PORT=${second_port}",
                    build/haproxy/usr/sbin/haproxy, -db, -f, tests/known_bugs/replicas/haproxy.cfg]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
      taps:
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
          timeout_ms: 2000
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        paid_within_s: 10
    workload: {clients: 1, rate_per_s: 0, duration_s: 12, undisturbed_s: 2, think_ms: 600}
