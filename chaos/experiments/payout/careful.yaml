# A payout service that records a payment in its database before it broadcasts: this run ends in `pass`.
#   roulette run FILE        under a minute; needs nothing but python3 and the bitcoind that runs use
# The service writes its files under runs/payout. docs/reference/experiment-file.md has every key.
title: A payout service is killed just after a broadcast, and pays once
description: >-
  The service is killed before it receives the node's response to its broadcast. The client retries with the same id.
  The database has the signed transaction, so the service broadcasts the same bytes again and every order is paid once.
tags: [payout, double-payment]
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain: {rpc: "http://127.0.0.1:28443", cookie: runs/payout/node/regtest/.cookie, mine_every_ms: 500}
      parts:
        # $ROULETTE is the tool's path, and $ROULETTE_EXPERIMENTS the folder of the shipped experiments.
        node:
          command: [sh, -c, 'exec "$ROULETTE" node runs/payout/node --port 28443']
          ready: {tcp: "127.0.0.1:28443"}
        payout:
          command: [sh, -c, 'exec python3 "$ROULETTE_EXPERIMENTS/payout/payout_service.py" careful --port 28080
            --node 127.0.0.1:28500 --cookie runs/payout/node/regtest/.cookie --books runs/payout/careful.sqlite']
          ready: {tcp: "127.0.0.1:28080"}
          returns_within_ms: 60000
      taps:
        # The service uses this address as its node, so a fault can be triggered at any of its calls.
        node-rpc: {listen: "127.0.0.1:28500", to: "127.0.0.1:28443"}
      payment:
        request: {url: "http://127.0.0.1:28080/payouts", body: {id: "{id}", to: "{address}", btc: "{amount_btc}"}}
        accepted: [200]
        status: {url: "http://127.0.0.1:28080/payouts/{id}", paid: {/state: done}}
        paid_within_s: 20
    workload: {clients: 2, rate_per_s: 0, duration_s: 15, undisturbed_s: 4, think_ms: 300}
    faults:
      # The node has accepted the transaction, but the service has not received the response.
      - target: {part: payout}
        trigger: {point: node-rpc.sendrawtransaction.answer.before, occurrence: 2}
        signal: SIGKILL
    floor: {settled: 5, kills: 1}
