# A payout service on SQLite that raises fees. bugs.json lists the values of `flaw`.
title: A service on SQLite pays, and replaces a slow payment with one of a higher fee
description: A payment that is unconfirmed after 15 seconds is signed again from the same coin.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  api_port: 28081
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/core-fee-bump/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 20
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/core-fee-bump/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        payout:
          command: [/usr/bin/python3, tests/known_bugs/core-fee-bump/service.py, "--flaw=${flaw}",
                    "--port=${api_port}", --data=runs/core-fee-bump/payout,
                    "--node-port=${node_tap_port}",
                    --cookie=runs/core-fee-bump/node/regtest/.cookie]
          after: [node]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
          data: {dir: runs/core-fee-bump/payout, disposable: true}
      taps:
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        wallet: {name: payouts}
        max_fee_sat: 20000
        paid_within_s: 30
        wait_for_open_s: 240
    workload: {clients: 2, rate_per_s: 0, duration_s: 10, undisturbed_s: 2, think_ms: 800}
