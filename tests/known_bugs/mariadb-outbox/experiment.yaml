# A payout service on MariaDB with an outbox. bugs.json lists the values of `flaw`.
title: An API writes payouts to an outbox in MariaDB, and a worker pays them
description: A statement may take 20 seconds, and the worker's lease on a payment lasts 30.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  sql_port: 28306
  sql_tap_port: 28501
  api_port: 28081
  worker_port: 28082
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/mariadb-outbox/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 35
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/mariadb-outbox/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        db:
          command: [tests/known_bugs/mariadb.sh, runs/mariadb-outbox/db, '${sql_port}']
          ready:
            command: [build/mariadb-client/usr/bin/mariadb, --no-defaults, --host=127.0.0.1,
                      "--port=${sql_port}", --user=payouts, --execute=SELECT 1]
          data: {dir: runs/mariadb-outbox/db, disposable: true}
        api:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-outbox/service.py, "--flaw=${flaw}",
                    "--port=${api_port}", --role=api, "--sql-port=${sql_tap_port}"]
          after: [db]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-outbox/service.py, "--flaw=${flaw}",
                    "--port=${worker_port}", --role=worker, "--sql-port=${sql_tap_port}",
                    "--node-port=${node_tap_port}",
                    --cookie=runs/mariadb-outbox/node/regtest/.cookie]
          after: [db, node]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        sql: {listen: "127.0.0.1:${sql_tap_port}", to: "127.0.0.1:${sql_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        wallet: {name: payouts}
        max_fee_sat: 20000
        paid_within_s: 45
        wait_for_open_s: 240
    workload: {clients: 2, rate_per_s: 0, duration_s: 10, undisturbed_s: 2, think_ms: 800}
