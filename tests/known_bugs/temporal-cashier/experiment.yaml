# A payout service with one long-lived Temporal workflow. bugs.json lists the values of `flaw`.
title: An API signals payouts to a Temporal workflow, which signs them in turn
description: An activity times out after 30 seconds, and a workflow task after 10.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  temporal_port: 28233
  temporal_http_port: 28243
  temporal_metrics_port: 28244
  temporal_tap_port: 28501
  api_port: 28081
  worker_port: 28082
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/temporal-cashier/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 35
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/temporal-cashier/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        temporal:
          command: [tests/known_bugs/temporal.sh, runs/temporal-cashier/temporal,
                    '${temporal_port}', '${temporal_http_port}', '${temporal_metrics_port}']
          ready:
            tcp: "127.0.0.1:${temporal_port}"
            http: "http://127.0.0.1:${temporal_http_port}/api/v1/namespaces/default"
          data: {dir: runs/temporal-cashier/temporal, disposable: true}
        api:
          command: [node, tests/known_bugs/temporal-cashier/api.mjs, "${flaw}", '${api_port}',
                    '${temporal_tap_port}']
          after: [temporal]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/temporal-cashier/worker.mjs, '${worker_port}',
                    '${temporal_tap_port}', '${node_tap_port}',
                    runs/temporal-cashier/node/regtest/.cookie, runs/temporal-cashier/workflows.js]
          before_start:
            - command: [node, tests/known_bugs/temporal_bundle.mjs,
                        tests/known_bugs/temporal-cashier/workflows.mjs,
                        runs/temporal-cashier/workflows.js]
              creates: runs/temporal-cashier/workflows.js
          after: [temporal]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        temporal-grpc: {listen: "127.0.0.1:${temporal_tap_port}", to: "127.0.0.1:${temporal_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        paid_within_s: 60
        wait_for_open_s: 300
    workload: {clients: 1, rate_per_s: 0, duration_s: 20, undisturbed_s: 4, think_ms: 1500}
