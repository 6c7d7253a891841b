# A payout service with a Temporal workflow for each order. bugs.json lists the values of `flaw`.
title: An API starts a Temporal workflow for each payout, and a worker runs it
description: Temporal runs an activity again when it has had no result for 45 seconds.
configuration:
  flaw: none
  node_port: 28643
  node_tap_port: 28650
  temporal_port: 28633
  temporal_http_port: 28634
  temporal_metrics_port: 28635
  temporal_tap_port: 28651
  api_port: 28681
  worker_port: 28682
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/temporal-workflow-per-order/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/temporal-workflow-per-order/node,
                    "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        temporal:
          command: [tests/known_bugs/temporal.sh, runs/temporal-workflow-per-order/temporal,
                    '${temporal_port}', '${temporal_http_port}', '${temporal_metrics_port}']
          ready: {http: "http://127.0.0.1:${temporal_http_port}/api/v1/namespaces/default"}
          data: {dir: runs/temporal-workflow-per-order/temporal, disposable: true}
        api:
          command: [node, tests/known_bugs/temporal-workflow-per-order/api.mjs, "${flaw}",
                    '${api_port}', '${temporal_tap_port}']
          after: [temporal]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/temporal-workflow-per-order/worker.mjs,
                    '${worker_port}', '${temporal_tap_port}', '${node_tap_port}',
                    runs/temporal-workflow-per-order/node/regtest/.cookie,
                    runs/temporal-workflow-per-order/workflows.js]
          before_start:
            - command: [node, tests/known_bugs/temporal_bundle.mjs,
                        tests/known_bugs/temporal-workflow-per-order/workflows.mjs,
                        runs/temporal-workflow-per-order/workflows.js]
              creates: runs/temporal-workflow-per-order/workflows.js
          after: [temporal, node]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        workflows: {listen: "127.0.0.1:${temporal_tap_port}", to: "127.0.0.1:${temporal_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: completed}, failed: {/state: failed}}
        paid_within_s: 75
    workload: {clients: 1, rate_per_s: 0, duration_s: 15, undisturbed_s: 3, think_ms: 1000}
