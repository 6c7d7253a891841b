# A payout service with an outbox before Temporal. bugs.json lists the values of `flaw`.
title: An API relays payouts from its outbox to Temporal, and a worker pays them
description: The relay leases an order for 45 seconds, and an activity times out after 20.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  temporal_port: 28233
  temporal_http_port: 28243
  temporal_metrics_port: 28244
  temporal_tap_port: 28501
  temporal_http_tap_port: 28502
  api_port: 28081
  worker_port: 28082
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/temporal-outbox/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/temporal-outbox/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        temporal:
          command: [tests/known_bugs/temporal.sh, runs/temporal-outbox/temporal,
                    '${temporal_port}', '${temporal_http_port}', '${temporal_metrics_port}']
          ready:
            tcp: "127.0.0.1:${temporal_port}"
            http: "http://127.0.0.1:${temporal_http_port}/api/v1/namespaces/default"
          data: {dir: runs/temporal-outbox/temporal, disposable: true}
        api:
          command: [python3, tests/known_bugs/temporal-outbox/api.py, "${flaw}", '${api_port}',
                    '${temporal_http_tap_port}', runs/temporal-outbox/api]
          data: {dir: runs/temporal-outbox/api, disposable: true}
          after: [temporal]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/temporal-outbox/worker.mjs, '${worker_port}',
                    '${temporal_tap_port}', '${node_tap_port}',
                    runs/temporal-outbox/node/regtest/.cookie, runs/temporal-outbox/workflows.js,
                    runs/temporal-outbox/coins]
          data: {dir: runs/temporal-outbox/coins, disposable: true}
          before_start:
            - command: [node, tests/known_bugs/temporal_bundle.mjs,
                        tests/known_bugs/temporal-outbox/workflows.mjs,
                        runs/temporal-outbox/workflows.js]
              creates: runs/temporal-outbox/workflows.js
          after: [temporal]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        temporal-grpc: {listen: "127.0.0.1:${temporal_tap_port}", to: "127.0.0.1:${temporal_port}"}
        temporal-http:
          listen: "127.0.0.1:${temporal_http_tap_port}"
          to: "127.0.0.1:${temporal_http_port}"
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: sent}}
        paid_within_s: 75
        wait_for_open_s: 300
    workload: {clients: 1, rate_per_s: 0, duration_s: 20, undisturbed_s: 4, think_ms: 1000}
