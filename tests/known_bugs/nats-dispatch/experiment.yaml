# A payout service on NATS JetStream and MariaDB. bugs.json lists the values of `flaw`.
title: An API records payouts and dispatches them to a worker through JetStream
description: JetStream delivers again after 30 seconds, and the API sends a new message after 45.
configuration:
  flaw: none
  node_port: 27140
  node_tap_port: 27141
  nats_port: 27142
  nats_tap_port: 27143
  monitor_port: 27144
  sql_port: 27145
  sql_tap_port: 27146
  api_port: 27147
  worker_port: 27148
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/nats-dispatch/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/nats-dispatch/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        nats:
          command: [tests/known_bugs/nats.sh, runs/nats-dispatch/nats, '${nats_port}',
                    '${monitor_port}']
          ready:
            tcp: "127.0.0.1:${nats_port}"
            http: "http://127.0.0.1:${monitor_port}/varz"
          data: {dir: runs/nats-dispatch/nats, disposable: true}
        mariadb:
          command: [tests/known_bugs/mariadb.sh, runs/nats-dispatch/mariadb, '${sql_port}']
          ready:
            command: [build/mariadb-client/usr/bin/mariadb, --no-defaults, --host=127.0.0.1,
                      "--port=${sql_port}", --user=payouts, --execute=SELECT 1]
          data: {dir: runs/nats-dispatch/mariadb, disposable: true}
        api:
          command: [node, tests/known_bugs/nats-dispatch/service.mjs, api, "${flaw}",
                    '${api_port}', '${nats_tap_port}', '${sql_tap_port}']
          after: [nats, mariadb]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/nats-dispatch/service.mjs, worker, "${flaw}",
                    '${worker_port}', '${nats_tap_port}', '${sql_tap_port}',
                    '${node_tap_port}', runs/nats-dispatch/node/regtest/.cookie]
          after: [node, nats, mariadb]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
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
