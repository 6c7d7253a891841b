# A payout service on RabbitMQ and Redis. bugs.json lists the values of `flaw`.
title: A worker keeps each payout in RabbitMQ until it is final
description: RabbitMQ delivers an order again when a connection ends or is silent for about 40 s.
configuration:
  flaw: none
  node_port: 29100
  node_tap_port: 29101
  rabbitmq_port: 29102
  rabbitmq_tap_port: 29103
  erlang_port: 29104
  redis_port: 29105
  redis_tap_port: 29106
  api_port: 29107
  worker_port: 29108
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/rabbitmq-inflight/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 45
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/rabbitmq-inflight/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        rabbitmq:
          command: [tests/known_bugs/rabbitmq.sh, runs/rabbitmq-inflight/rabbitmq,
                    '${rabbitmq_port}', '${erlang_port}']
          ready: {tcp: "127.0.0.1:${rabbitmq_port}"}
          start_within_s: 120
          data: {dir: runs/rabbitmq-inflight/rabbitmq/data, disposable: true}
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/rabbitmq-inflight/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/rabbitmq-inflight/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/rabbitmq-inflight/api.mjs,
                    '${api_port}', '${rabbitmq_tap_port}', '${redis_tap_port}']
          after: [rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/rabbitmq-inflight/worker.mjs, "${flaw}",
                    '${worker_port}', '${rabbitmq_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/rabbitmq-inflight/node/regtest/.cookie]
          after: [rabbitmq, redis, node]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        queue: {listen: "127.0.0.1:${rabbitmq_tap_port}", to: "127.0.0.1:${rabbitmq_port}"}
        ledger: {listen: "127.0.0.1:${redis_tap_port}", to: "127.0.0.1:${redis_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: confirmed}}
        paid_within_s: 60
        wait_for_open_s: 150
        wallet: {name: payouts}
        max_fee_sat: 10000
    workload: {clients: 1, rate_per_s: 0, duration_s: 15, undisturbed_s: 2, think_ms: 400}
