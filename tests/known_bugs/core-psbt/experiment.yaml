# A payout service that the node's wallet funds. bugs.json lists the values of `flaw`.
title: The wallet funds each payout as a PSBT, which is broadcast after a review period
description: An order is signed at once, and its transaction is broadcast 15 s later.
configuration:
  flaw: none
  node_port: 28630
  node_tap_port: 28631
  api_port: 28632
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/core-psbt/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 20
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/core-psbt/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        payout:
          command: [python3, tests/known_bugs/core-psbt/service.py, "--flaw=${flaw}",
                    --data=runs/core-psbt/payout, "--port=${api_port}",
                    "--node-port=${node_tap_port}", --cookie=runs/core-psbt/node/regtest/.cookie]
          after: [node]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
          data: {dir: runs/core-psbt/payout, disposable: true}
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
        paid_within_s: 35
    workload: {clients: 1, rate_per_s: 0, duration_s: 30, undisturbed_s: 1, think_ms: 700}
