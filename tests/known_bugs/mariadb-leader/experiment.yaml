# Two replicas of a payout service on MariaDB. bugs.json lists the values of `flaw`.
title: Two replicas accept payouts, and the one with MariaDB's named lock pays them
description: MariaDB frees the lock when the leader's session ends, or has been idle for 45 s.
configuration:
  flaw: none
  node_port: 28610
  node_tap_port: 28611
  sql_port: 28612
  sql_tap_port: 28613
  first_port: 28614
  second_port: 28615
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/mariadb-leader/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/mariadb-leader/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        db:
          command: [tests/known_bugs/mariadb.sh, runs/mariadb-leader/db, '${sql_port}']
          ready:
            command: [build/mariadb-client/usr/bin/mariadb, --no-defaults, --host=127.0.0.1,
                      "--port=${sql_port}", --user=payouts, --execute=SELECT 1]
          data: {dir: runs/mariadb-leader/db, disposable: true}
        payout-1:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-leader/service.py, "${flaw}",
                    '${first_port}', '${sql_tap_port}', '${node_tap_port}',
                    runs/mariadb-leader/node/regtest/.cookie]
          after: [db, node]
          ready: {http: "http://127.0.0.1:${first_port}/health"}
        payout-2:
          command: [/usr/bin/python3, tests/known_bugs/mariadb-leader/service.py, "${flaw}",
                    '${second_port}', '${sql_tap_port}', '${node_tap_port}',
                    runs/mariadb-leader/node/regtest/.cookie]
          after: [db, node]
          ready: {http: "http://127.0.0.1:${second_port}/health"}
      taps:
        sql: {listen: "127.0.0.1:${sql_tap_port}", to: "127.0.0.1:${sql_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          urls: ["http://127.0.0.1:${first_port}/payouts",
                 "http://127.0.0.1:${second_port}/payouts"]
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status:
          urls: ["http://127.0.0.1:${first_port}/payouts/{id}",
                 "http://127.0.0.1:${second_port}/payouts/{id}"]
          paid: {/state: paid}
        wallet: {name: payouts}
        max_fee_sat: 50000
        paid_within_s: 60
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
