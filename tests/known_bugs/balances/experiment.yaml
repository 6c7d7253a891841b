# A design of the benchmark of known bugs: see docs/internals/benchmark.md. bugs.json lists the values of `flaw`.
title: Payouts from customers' balances
description: Every payment is debited once, and no customer overdraws.
configuration: {flaw: none, node_port: 28443, node_tap_port: 28500, api_port: 28080}
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/balances/node/regtest/.cookie
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/balances/node, "--port=${node_port}"]
          ready: {tcp: "127.0.0.1:${node_port}", http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"}
        payout:
          command: [env, PYTHONPATH=tests/known_bugs, /usr/bin/python3, tests/known_bugs/balances/service.py,
                    "--flaw=${flaw}", "--port=${api_port}", "--node-port=${node_tap_port}",
                    --cookie=runs/balances/node/regtest/.cookie, --data=runs/balances/payout]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
          data: {dir: runs/balances/payout, disposable: true}
      taps:
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", customer: "{customer}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        refused: [402]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        paid_within_s: 10
        customers:
          create:
            request: {url: /customers, body: {id: "{id}", sat: "{funds|number}"}}
          balance:
            request: {url: "/customers/{customer}"}
            amount: /available
            available: true
            held: /held
            decimals: 8
          fee: {fixed: "500"}
          settles_within_s: 1
    workload: {clients: 1, rate_per_s: 0, duration_s: 12, undisturbed_s: 2, think_ms: 600}
