# A design of the benchmark of known bugs: see docs/internals/benchmark.md. bugs.json lists the values of `flaw`.
title: Payouts with a journal file, signed by Electrum
description: Every accepted order is paid once.
configuration: {flaw: none, node_port: 28443, node_tap_port: 28500, api_port: 28080, signer_port: 28777, signer_tap_port: 28501}
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/electrum/node/regtest/.cookie
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/electrum/node, "--port=${node_port}"]
          ready: {tcp: "127.0.0.1:${node_port}", http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"}
        signer:
          command: [/usr/bin/python3, tests/known_bugs/electrum/signer.py, runs/electrum/signer, "--port=${signer_port}"]
          ready: {http: "http://127.0.0.1:${signer_port}/", status: 405}  # it serves only POST
        payout:
          command: [env, PYTHONPATH=tests/known_bugs, /usr/bin/python3, tests/known_bugs/electrum/service.py,
                    "--flaw=${flaw}", "--port=${api_port}", "--node-port=${node_tap_port}",
                    --cookie=runs/electrum/node/regtest/.cookie, --data=runs/electrum/payout,
                    "--signer-port=${signer_tap_port}", --signer-cookie=runs/electrum/signer/cookie]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
          data: {dir: runs/electrum/payout, disposable: true}
      taps:
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
        signer-rpc: {listen: "127.0.0.1:${signer_tap_port}", to: "127.0.0.1:${signer_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        paid_within_s: 10
    workload: {clients: 1, rate_per_s: 0, duration_s: 12, undisturbed_s: 2, think_ms: 600}
