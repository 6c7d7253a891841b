# A payout service on a quorum queue of RabbitMQ. bugs.json lists the values of `flaw`.
title: An API queues payouts in RabbitMQ, and a worker pays them
description: RabbitMQ requeues the orders of a worker that misses its heartbeats of 10 seconds.
configuration:
  flaw: none
  node_port: 27100
  node_tap_port: 27101
  rabbitmq_port: 27102
  rabbitmq_tap_port: 27103
  erlang_port: 27104
  redis_port: 27105
  redis_tap_port: 27106
  api_port: 27107
  worker_port: 27108
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/rabbitmq-quorum/node/regtest/.cookie
        mine_every_ms: 300
        hold_blocks_s: 35
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/rabbitmq-quorum/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        rabbitmq:
          command: [tests/known_bugs/rabbitmq.sh, runs/rabbitmq-quorum/rabbitmq,
                    '${rabbitmq_port}', '${erlang_port}']
          ready:  # the broker answers the greeting of AMQP 0-9-1
            command: [bash, -ec,
                      'exec <>/dev/tcp/127.0.0.1/$0; printf "AMQP\0\0\11\1" >&0; read -n1',
                      '${rabbitmq_port}']
          start_within_s: 120
          data: {dir: runs/rabbitmq-quorum/rabbitmq/data, disposable: true}
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/rabbitmq-quorum/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/rabbitmq-quorum/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/rabbitmq-quorum/service.mjs, api, "${flaw}",
                    '${api_port}', '${rabbitmq_tap_port}', '${redis_tap_port}']
          after: [rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/rabbitmq-quorum/service.mjs, worker, "${flaw}",
                    '${worker_port}', '${rabbitmq_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/rabbitmq-quorum/node/regtest/.cookie]
          after: [node, rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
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
        paid_within_s: 40
        wait_for_open_s: 120
    workload: {clients: 1, rate_per_s: 0, duration_s: 8, undisturbed_s: 1, think_ms: 400}
