# A payout service on RabbitMQ, with claims in Redis. bugs.json lists the values of `flaw`.
title: Two workers take payouts from RabbitMQ and claim them in Redis
description: A worker's claim on an order expires after 45 seconds.
configuration:
  flaw: none
  node_port: 27120
  node_tap_port: 27121
  rabbitmq_port: 27122
  rabbitmq_tap_port: 27123
  erlang_port: 27124
  redis_port: 27125
  redis_tap_port: 27126
  api_port: 27127
  worker_1_port: 27128
  worker_2_port: 27129
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/rabbitmq-claims/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 50
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/rabbitmq-claims/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        rabbitmq:
          command: [tests/known_bugs/rabbitmq.sh, runs/rabbitmq-claims/rabbitmq,
                    '${rabbitmq_port}', '${erlang_port}']
          ready:  # the broker answers the greeting of AMQP 0-9-1
            command: [bash, -ec,
                      'exec <>/dev/tcp/127.0.0.1/$0; printf "AMQP\0\0\11\1" >&0; read -n1',
                      '${rabbitmq_port}']
          start_within_s: 120
          data: {dir: runs/rabbitmq-claims/rabbitmq/data, disposable: true}
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/rabbitmq-claims/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/rabbitmq-claims/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/rabbitmq-claims/service.mjs, api, "${flaw}",
                    '${api_port}', '${rabbitmq_tap_port}', '${redis_tap_port}']
          after: [rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker-1:
          command: [node, tests/known_bugs/rabbitmq-claims/service.mjs, worker, "${flaw}",
                    '${worker_1_port}', '${rabbitmq_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/rabbitmq-claims/node/regtest/.cookie]
          after: [node, rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${worker_1_port}/health"}
        worker-2:
          command: [node, tests/known_bugs/rabbitmq-claims/service.mjs, worker, "${flaw}",
                    '${worker_2_port}', '${rabbitmq_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/rabbitmq-claims/node/regtest/.cookie]
          after: [node, rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${worker_2_port}/health"}
      taps:
        queue: {listen: "127.0.0.1:${rabbitmq_tap_port}", to: "127.0.0.1:${rabbitmq_port}"}
        store: {listen: "127.0.0.1:${redis_tap_port}", to: "127.0.0.1:${redis_port}"}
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
