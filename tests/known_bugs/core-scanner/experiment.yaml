# A payout service that scans the blocks. bugs.json lists the values of `flaw`.
title: A service pays from SQLite, and scans the blocks for its transactions
description: A transaction that the scan has not found is broadcast again every 10 s.
configuration:
  flaw: none
  node_port: 28640
  node_tap_port: 28641
  api_port: 28642
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/core-scanner/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 15
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/core-scanner/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        payout:
          command: [python3, tests/known_bugs/core-scanner/service.py, "--flaw=${flaw}",
                    --data=runs/core-scanner/payout, "--port=${api_port}",
                    "--node-port=${node_tap_port}", --cookie=runs/core-scanner/node/regtest/.cookie]
          after: [node]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
          data: {dir: runs/core-scanner/payout, disposable: true}
      taps:
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        wallet: {name: payouts}
        max_fee_sat: 50000
        paid_within_s: 25
    explore: {also: [orphan]}
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
