# A payout service on Redis and BullMQ. bugs.json lists the values of `flaw`.
title: An API queues payouts in BullMQ, and a worker pays them
description: BullMQ runs a job again when its worker has not renewed the job's lock for two seconds.
configuration:
  flaw: none
  node_port: 28443
  node_tap_port: 28500
  redis_port: 28379
  redis_tap_port: 28501
  api_port: 28081
  worker_port: 28082
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/bullmq/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 4
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/bullmq/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        redis:
          command: [bash, tests/known_bugs/redis.sh, "${flaw}", runs/bullmq/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/bullmq/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/bullmq/api.mjs, "${flaw}", '${api_port}',
                    '${redis_tap_port}']
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/bullmq/worker.mjs, "${flaw}", '${worker_port}',
                    '${redis_tap_port}', '${node_tap_port}', runs/bullmq/node/regtest/.cookie]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        queue: {listen: "127.0.0.1:${redis_tap_port}", to: "127.0.0.1:${redis_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: completed}, failed: {/state: failed}}
        paid_within_s: 10
        wait_for_open_s: 20
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
