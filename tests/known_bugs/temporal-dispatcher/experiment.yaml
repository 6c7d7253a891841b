# A payout service with one dispatching Temporal workflow. bugs.json lists the values of `flaw`.
title: An API signals payouts to a Temporal workflow, and two workers pay them
description: Temporal runs a settlement again when it has had no heartbeat for 20 seconds.
configuration:
  flaw: none
  node_port: 28743
  node_tap_port: 28750
  temporal_port: 28733
  temporal_http_port: 28734
  temporal_metrics_port: 28735
  temporal_tap_port: 28751
  api_port: 28781
  worker_1_port: 28782
  worker_2_port: 28783
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/temporal-dispatcher/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 30
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/temporal-dispatcher/node,
                    "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        temporal:
          command: [tests/known_bugs/temporal.sh, runs/temporal-dispatcher/temporal,
                    '${temporal_port}', '${temporal_http_port}', '${temporal_metrics_port}']
          ready: {http: "http://127.0.0.1:${temporal_http_port}/api/v1/namespaces/default"}
          data: {dir: runs/temporal-dispatcher/temporal, disposable: true}
        api:
          command: [node, tests/known_bugs/temporal-dispatcher/api.mjs, '${api_port}',
                    '${temporal_tap_port}']
          after: [temporal]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker-1:
          command: [node, tests/known_bugs/temporal-dispatcher/worker.mjs, "${flaw}",
                    '${worker_1_port}', '${temporal_tap_port}', '${node_tap_port}',
                    runs/temporal-dispatcher/node/regtest/.cookie,
                    runs/temporal-dispatcher/workflows.js]
          before_start:
            - command: [node, tests/known_bugs/temporal_bundle.mjs,
                        tests/known_bugs/temporal-dispatcher/workflows.mjs,
                        runs/temporal-dispatcher/workflows.js]
              creates: runs/temporal-dispatcher/workflows.js
          after: [temporal, node]
          ready: {http: "http://127.0.0.1:${worker_1_port}/health"}
        worker-2:
          command: [node, tests/known_bugs/temporal-dispatcher/worker.mjs, "${flaw}",
                    '${worker_2_port}', '${temporal_tap_port}', '${node_tap_port}',
                    runs/temporal-dispatcher/node/regtest/.cookie,
                    runs/temporal-dispatcher/workflows.js]
          after: [worker-1]
          ready: {http: "http://127.0.0.1:${worker_2_port}/health"}
      taps:
        workflows: {listen: "127.0.0.1:${temporal_tap_port}", to: "127.0.0.1:${temporal_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: settled}, failed: {/state: failed}}
        paid_within_s: 60
    workload: {clients: 1, rate_per_s: 0, duration_s: 15, undisturbed_s: 3, think_ms: 1000}
