# A payout service on a Redis stream. bugs.json lists the values of `flaw`.
title: An API adds payouts to a Redis stream, and a worker of a consumer group pays them
description: A worker claims an entry that another consumer has left idle for 45 seconds.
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
        cookie: runs/redis-stream/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/redis-stream/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/redis-stream/redis, '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/redis-stream/redis, disposable: true}
        api:
          command: [/usr/bin/python3, tests/known_bugs/redis-stream/service.py, "--flaw=${flaw}",
                    "--port=${api_port}", --role=api, "--redis-port=${redis_tap_port}"]
          after: [redis]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [/usr/bin/python3, tests/known_bugs/redis-stream/service.py, "--flaw=${flaw}",
                    "--port=${worker_port}", --role=worker, "--redis-port=${redis_tap_port}",
                    "--node-port=${node_tap_port}",
                    --cookie=runs/redis-stream/node/regtest/.cookie]
          after: [redis, node]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        queue: {listen: "127.0.0.1:${redis_tap_port}", to: "127.0.0.1:${redis_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: paid}}
        wallet: {name: payouts}
        max_fee_sat: 20000
        paid_within_s: 60
        wait_for_open_s: 240
    workload: {clients: 2, rate_per_s: 0, duration_s: 10, undisturbed_s: 2, think_ms: 800}
