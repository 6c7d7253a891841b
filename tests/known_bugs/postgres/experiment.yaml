# Two replicas of a payout service on PostgreSQL. bugs.json lists the values of `flaw`.
title: Two payout replicas share PostgreSQL and a lease
description: Every replica accepts orders. The one that holds the lease signs, stores and sends them.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  db_port: 28432
  db_tap_port: 28501
  first_port: 28081
  second_port: 28082
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/postgres/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/postgres/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        db:
          command: [bash, tests/known_bugs/postgres/database.sh, runs/postgres/db, '${db_port}']
          # The line that `pg_ctl start --wait` waits for.
          ready:
            tcp: "127.0.0.1:${db_port}"
            command: [grep, -q, ^ready, runs/postgres/db/postmaster.pid]
          data: {dir: runs/postgres/db, disposable: true}
        payout-1:
          command: [node, tests/known_bugs/postgres/service.mjs, "${flaw}", payout-1,
                    '${first_port}', '${db_tap_port}', '${node_tap_port}',
                    runs/postgres/node/regtest/.cookie]
          ready: {http: "http://127.0.0.1:${first_port}/health"}
        payout-2:
          command: [node, tests/known_bugs/postgres/service.mjs, "${flaw}", payout-2,
                    '${second_port}', '${db_tap_port}', '${node_tap_port}',
                    runs/postgres/node/regtest/.cookie]
          ready: {http: "http://127.0.0.1:${second_port}/health"}
      taps:
        sql: {listen: "127.0.0.1:${db_tap_port}", to: "127.0.0.1:${db_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          urls: ["http://127.0.0.1:${first_port}/payouts", "http://127.0.0.1:${second_port}/payouts"]
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        paid_within_s: 10
        wait_for_open_s: 20
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
