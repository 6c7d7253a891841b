# A payout service without a list of faults: `explore` finds the one that makes it pay twice.
#   roulette explore FILE                          ends in `fail`, with a file that reproduces it
#   roulette explore FILE --var variant=careful    the corrected service passes
# The service writes its files under runs/payout. docs/guides/exploring.md describes the result.
title: The example payout service pays each order once
description: Every accepted order is paid exactly once, whatever fails and whenever.
tags: [payout, explore]
configuration: {variant: careless}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain: {rpc: "http://127.0.0.1:28443", cookie: runs/payout/node/regtest/.cookie, hold_blocks_s: 3}
      parts:
        # $ROULETTE is the tool's path, and $ROULETTE_EXPERIMENTS the folder of the shipped experiments.
        node:
          command: [sh, -c, 'exec "$ROULETTE" node runs/payout/node --port 28443']
          ready: {tcp: "127.0.0.1:28443"}
        payout:
          command: [sh, -c, 'exec python3 "$ROULETTE_EXPERIMENTS/payout/payout_service.py" "$0" --port 28080
            --node 127.0.0.1:28500 --cookie runs/payout/node/regtest/.cookie --books "runs/payout/$0/books.sqlite"',
            "${variant}"]
          # The example has no health check. It answers 404 for an unknown order once it serves.
          ready: {http: "http://127.0.0.1:28080/payouts/unknown", status: 404}
      taps:
        # The service uses this address as its node, so a fault can be triggered at any of its calls.
        node-rpc: {listen: "127.0.0.1:28500", to: "127.0.0.1:28443"}
      payment:
        request: {url: "http://127.0.0.1:28080/payouts", body: {id: "{id}", to: "{address}", btc: "{amount_btc}"}}
        accepted: [200]
        status: {url: "http://127.0.0.1:28080/payouts/{id}", paid: {/state: done}}
        paid_within_s: 10
    workload: {clients: 2, rate_per_s: 0, duration_s: 15, undisturbed_s: 4, think_ms: 300}
