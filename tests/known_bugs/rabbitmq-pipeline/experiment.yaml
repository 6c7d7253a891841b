# A payout service on RabbitMQ and Redis. bugs.json lists the values of `flaw`.
title: Payouts pass a signer and a sender through two RabbitMQ queues
description: RabbitMQ delivers a message again when a connection ends or is silent for about 40 s.
configuration:
  flaw: none
  node_port: 29120
  node_tap_port: 29121
  rabbitmq_port: 29122
  rabbitmq_tap_port: 29123
  erlang_port: 29124
  redis_port: 29125
  redis_tap_port: 29126
  api_port: 29127
  signer_port: 29128
  sender_port: 29129
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/rabbitmq-pipeline/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 45
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/rabbitmq-pipeline/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        rabbitmq:
          command: [tests/known_bugs/rabbitmq.sh, runs/rabbitmq-pipeline/rabbitmq,
                    '${rabbitmq_port}', '${erlang_port}']
          ready: {tcp: "127.0.0.1:${rabbitmq_port}"}
          start_within_s: 120
          data: {dir: runs/rabbitmq-pipeline/rabbitmq/data, disposable: true}
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/rabbitmq-pipeline/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/rabbitmq-pipeline/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/rabbitmq-pipeline/api.mjs,
                    '${api_port}', '${rabbitmq_tap_port}', '${redis_tap_port}']
          after: [rabbitmq, redis]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        signer:
          command: [node, tests/known_bugs/rabbitmq-pipeline/signer.mjs, "${flaw}",
                    '${signer_port}', '${rabbitmq_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/rabbitmq-pipeline/node/regtest/.cookie]
          after: [rabbitmq, redis, node]
          ready: {http: "http://127.0.0.1:${signer_port}/health"}
        sender:
          command: [node, tests/known_bugs/rabbitmq-pipeline/sender.mjs,
                    '${sender_port}', '${rabbitmq_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/rabbitmq-pipeline/node/regtest/.cookie]
          after: [rabbitmq, redis, node]
          ready: {http: "http://127.0.0.1:${sender_port}/health"}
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
