# A payout gateway of realistic size. bugs.json lists the values of `flaw`.
title: A gateway's API, scheduler and worker share PostgreSQL and BullMQ
description: Events move a payout through the gateway. A poll every 30 s finds the payouts that they missed.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  db_port: 28432
  db_tap_port: 28501
  redis_port: 28379
  redis_tap_port: 28502
  api_port: 28081
  scheduler_port: 28082
  worker_port: 28083
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/gateway/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/gateway/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        db:
          command: [bash, tests/known_bugs/postgres/database.sh, runs/gateway/db, '${db_port}']
          ready:
            tcp: "127.0.0.1:${db_port}"
            command: [grep, -q, ^ready, runs/gateway/db/postmaster.pid]
          data: {dir: runs/gateway/db, disposable: true}
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/gateway/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/gateway/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/gateway/api.mjs, '${api_port}', '${db_tap_port}',
                    '${redis_tap_port}']
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        scheduler:
          command: [node, tests/known_bugs/gateway/scheduler.mjs, "${flaw}", '${scheduler_port}',
                    '${db_tap_port}', '${redis_tap_port}', '${node_tap_port}',
                    runs/gateway/node/regtest/.cookie]
          ready: {http: "http://127.0.0.1:${scheduler_port}/health"}
        worker:
          command: [node, tests/known_bugs/gateway/worker.mjs, '${worker_port}', '${db_tap_port}',
                    '${redis_tap_port}', '${node_tap_port}', runs/gateway/node/regtest/.cookie]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        sql: {listen: "127.0.0.1:${db_tap_port}", to: "127.0.0.1:${db_port}"}
        queue: {listen: "127.0.0.1:${redis_tap_port}", to: "127.0.0.1:${redis_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: confirmed}}
        paid_within_s: 45      # a query's timeout of 10 s, the next poll, and the work itself
        wait_for_open_s: 60
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 1000}
