# A payout service on MariaDB with customers' balances. bugs.json lists the values of `flaw`.
title: Two replicas charge payouts to balances in MariaDB, and pay them
description: A replica takes over the other's payments when their lease of 30 seconds has ended.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  sql_port: 28306
  sql_tap_port: 28501
  first_port: 28081
  second_port: 28082
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/mariadb-ledger/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 35
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/mariadb-ledger/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        db:
          command: [tests/known_bugs/mariadb.sh, runs/mariadb-ledger/db, '${sql_port}']
          ready:
            command: [build/mariadb-client/usr/bin/mariadb, --no-defaults, --host=127.0.0.1,
                      "--port=${sql_port}", --user=payouts, --execute=SELECT 1]
          data: {dir: runs/mariadb-ledger/db, disposable: true}
        payout-1:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-ledger/service.py, "--flaw=${flaw}",
                    "--port=${first_port}", --name=payout-1, "--sql-port=${sql_tap_port}",
                    "--node-port=${node_tap_port}",
                    --cookie=runs/mariadb-ledger/node/regtest/.cookie]
          after: [db, node]
          ready: {http: "http://127.0.0.1:${first_port}/health"}
        payout-2:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-ledger/service.py, "--flaw=${flaw}",
                    "--port=${second_port}", --name=payout-2, "--sql-port=${sql_tap_port}",
                    "--node-port=${node_tap_port}",
                    --cookie=runs/mariadb-ledger/node/regtest/.cookie]
          after: [db, node]
          ready: {http: "http://127.0.0.1:${second_port}/health"}
      taps:
        sql: {listen: "127.0.0.1:${sql_tap_port}", to: "127.0.0.1:${sql_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          urls: ["http://127.0.0.1:${first_port}/payouts",
                 "http://127.0.0.1:${second_port}/payouts"]
          body: {id: "{id}", customer: "{customer}", address: "{address}",
                 sat: "{amount_sat|number}"}
        accepted: [202]
        refused: [402]
        customers:
          create:
            request: {url: /customers, body: {id: "{id}", sat: "{funds|number}"}}
          balance:
            request: {url: "/customers/{customer}"}
            available: true
          settles_within_s: 45
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        wallet: {name: payouts}
        max_fee_sat: 20000
        paid_within_s: 45
        wait_for_open_s: 240
    workload: {clients: 2, rate_per_s: 0, duration_s: 10, undisturbed_s: 2, think_ms: 800}
