# A payout service with two workers on NATS JetStream. bugs.json lists the values of `flaw`.
title: Two workers take payouts from one JetStream consumer
description: JetStream delivers again after 30 seconds, and the API sends a new message after 45.
configuration:
  flaw: none
  node_port: 27160
  node_tap_port: 27161
  nats_port: 27162
  nats_tap_port: 27163
  monitor_port: 27164
  sql_port: 27165
  sql_tap_port: 27166
  api_port: 27167
  worker_1_port: 27168
  worker_2_port: 27169
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/nats-workers/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/nats-workers/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        nats:
          command: [tests/known_bugs/nats.sh, runs/nats-workers/nats, '${nats_port}',
                    '${monitor_port}']
          ready:
            tcp: "127.0.0.1:${nats_port}"
            http: "http://127.0.0.1:${monitor_port}/varz"
          data: {dir: runs/nats-workers/nats, disposable: true}
        mariadb:
          command: [tests/known_bugs/mariadb.sh, runs/nats-workers/mariadb, '${sql_port}']
          ready:
            command: [build/mariadb-client/usr/bin/mariadb, --no-defaults, --host=127.0.0.1,
                      "--port=${sql_port}", --user=payouts, --execute=SELECT 1]
          data: {dir: runs/nats-workers/mariadb, disposable: true}
        api:
          command: [node, tests/known_bugs/nats-workers/service.mjs, api, "${flaw}",
                    '${api_port}', '${nats_tap_port}', '${sql_tap_port}']
          after: [nats, mariadb]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker-1:
          command: [node, tests/known_bugs/nats-workers/service.mjs, worker, "${flaw}",
                    '${worker_1_port}', '${nats_tap_port}', '${sql_tap_port}',
                    '${node_tap_port}', runs/nats-workers/node/regtest/.cookie]
          after: [node, nats, mariadb]
          ready: {http: "http://127.0.0.1:${worker_1_port}/health"}
        worker-2:
          command: [node, tests/known_bugs/nats-workers/service.mjs, worker, "${flaw}",
                    '${worker_2_port}', '${nats_tap_port}', '${sql_tap_port}',
                    '${node_tap_port}', runs/nats-workers/node/regtest/.cookie]
          after: [node, nats, mariadb]
          ready: {http: "http://127.0.0.1:${worker_2_port}/health"}
      taps:
        queue: {listen: "127.0.0.1:${nats_tap_port}", to: "127.0.0.1:${nats_port}"}
        sql: {listen: "127.0.0.1:${sql_tap_port}", to: "127.0.0.1:${sql_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}, failed: {/state: failed}}
        paid_within_s: 60
        wait_for_open_s: 180
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
