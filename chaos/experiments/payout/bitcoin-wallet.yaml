# Bitcoin Core's wallet as the payout service, a common setup: this run ends in `fail`.
#   roulette run FILE        under a minute; needs nothing but the bitcoind that runs use
# `sendtoaddress` has no idempotency key, so a retry after a lost response pays twice. Record the signed transaction before
# it is broadcast (careful.yaml), or look the payment up by its comment before you retry.
title: A node that pays from its own wallet is killed before it responds, and pays twice
description: >-
  The node is killed after its wallet has made a payment and before the client receives the response.
  After the restart it broadcasts that payment. The client retries, and the wallet makes a second one.
tags: [payout, double-payment, bitcoin-core]
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain: {rpc: "http://127.0.0.1:28443", cookie: runs/payout/node/regtest/.cookie, mine_every_ms: 500}
      parts:
        node:
          command: [sh, -c, 'exec "$ROULETTE" node runs/payout/node --port 28443']
          ready: {tcp: "127.0.0.1:28443"}
          returns_within_ms: 60000
      taps:
        wallet: {listen: "127.0.0.1:28500", to: "127.0.0.1:28443"}
      payment:
        request:
          url: "http://127.0.0.1:28500/"
          headers: {Authorization: {basic: runs/payout/node/regtest/.cookie}}
          body: {id: "{id}", method: sendtoaddress, params: ["{address}", "{amount_btc}", "{id}"]}
        accepted: [200]
        paid_within_s: 20
    workload: {clients: 2, rate_per_s: 0, duration_s: 15, undisturbed_s: 4, think_ms: 300}
    faults:
      - target: {part: node}
        trigger: {point: wallet.sendtoaddress.answer.before, occurrence: 2}
        signal: SIGKILL
    floor: {settled: 5, kills: 1}
