# A payout service with a job table in MariaDB. bugs.json lists the values of `flaw`.
title: An API stores payouts and their jobs in MariaDB, and a worker pays them
description: A job runs again when its worker has not finished it within 20 s.
configuration:
  flaw: none
  node_port: 28620
  node_tap_port: 28621
  sql_port: 28622
  sql_tap_port: 28623
  api_port: 28624
  worker_port: 28625
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/mariadb-jobs/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 25
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/mariadb-jobs/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        db:
          command: [tests/known_bugs/mariadb.sh, runs/mariadb-jobs/db, '${sql_port}',
                    --idle-transaction-timeout=10]
          ready:
            command: [build/mariadb-client/usr/bin/mariadb, --no-defaults, --host=127.0.0.1,
                      "--port=${sql_port}", --user=payouts, --execute=SELECT 1]
          data: {dir: runs/mariadb-jobs/db, disposable: true}
        api:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-jobs/api.py, "${flaw}",
                    '${api_port}', '${sql_tap_port}']
          after: [db]
          before_start:
            - command: [/usr/bin/python3, tests/known_bugs/mariadb-jobs/database.py, '${sql_port}']
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-jobs/worker.py, "${flaw}",
                    '${worker_port}', '${sql_tap_port}', '${node_tap_port}',
                    runs/mariadb-jobs/node/regtest/.cookie]
          after: [api, node]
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
        max_fee_sat: 50000
        paid_within_s: 35
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
