# A design of the benchmark of known bugs: see docs/internals/benchmark.md. bugs.json lists the values of `flaw`.
title: Payouts in ether with ethers' NonceManager
description: Every accepted order is paid once.
configuration: {flaw: none, node_port: 28545, node_tap_port: 28546, api_port: 28081}
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        driver: {command: [/usr/bin/python3, chaos/experiments/payout/evm_chain.py]}
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/anvil.sh, "--port=${node_port}", --state=runs/evm/chain.json]
          ready: {tcp: "127.0.0.1:${node_port}"}
        payout:
          command: [node, tests/known_bugs/evm/service.mjs, "--flaw=${flaw}", "--port=${api_port}",
                    "--node-port=${node_tap_port}", --data=runs/evm/payout]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
          data: {dir: runs/evm/payout, disposable: true}
      taps:
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", amount: "{amount}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: final}}
        paid_within_s: 10
        min_amount: "20000000000000000000"  # 20 ether, which needs 65 bits
        max_amount: "90000000000000000000"
        max_fee: "1000000000000000"
        wallet: {addresses: ["0xf39Fd6e51aad88F6F4ce6aB8827279cffFb92266"]}
    workload: {clients: 1, rate_per_s: 0, duration_s: 12, undisturbed_s: 2, think_ms: 600}
