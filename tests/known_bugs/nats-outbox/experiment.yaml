# A payout service on NATS JetStream and Redis. bugs.json lists the values of `flaw`.
title: An outbox relays payouts through NATS JetStream to a worker
description: The stream waits 15 s for an acknowledgement. The outbox retries an order after 20 s.
configuration:
  flaw: none
  node_port: 29140
  node_tap_port: 29141
  nats_port: 29142
  nats_tap_port: 29143
  monitor_port: 29144
  redis_port: 29145
  redis_tap_port: 29146
  api_port: 29147
  worker_port: 29148
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      chain:
        rpc: "http://127.0.0.1:${node_port}"
        cookie: runs/nats-outbox/node/regtest/.cookie
        mine_every_ms: 500
        hold_blocks_s: 25
      parts:
        node:
          command: [tests/known_bugs/node.sh, runs/nats-outbox/node, "--port=${node_port}"]
          ready:
            tcp: "127.0.0.1:${node_port}"
            http: "http://127.0.0.1:${node_port}/rest/chaininfo.json"
        nats:
          command: [tests/known_bugs/nats.sh, runs/nats-outbox/nats,
                    '${nats_port}', '${monitor_port}']
          ready: {http: "http://127.0.0.1:${monitor_port}/healthz"}
          data: {dir: runs/nats-outbox/nats, disposable: true}
        redis:
          command: [bash, tests/known_bugs/redis.sh, none, runs/nats-outbox/redis,
                    '${redis_port}']
          ready: {command: [redis-cli, -e, -p, '${redis_port}', ping]}
          data: {dir: runs/nats-outbox/redis, disposable: true}
        api:
          command: [node, tests/known_bugs/nats-outbox/api.mjs, "${flaw}",
                    '${api_port}', '${nats_tap_port}', '${redis_tap_port}']
          after: [nats, redis]
          ready: {http: "http://127.0.0.1:${api_port}/health"}
        worker:
          command: [node, tests/known_bugs/nats-outbox/worker.mjs,
                    '${worker_port}', '${nats_tap_port}', '${redis_tap_port}',
                    '${node_tap_port}', runs/nats-outbox/node/regtest/.cookie]
          after: [nats, redis, node]
          ready: {http: "http://127.0.0.1:${worker_port}/health"}
      taps:
        queue: {listen: "127.0.0.1:${nats_tap_port}", to: "127.0.0.1:${nats_port}"}
        ledger: {listen: "127.0.0.1:${redis_tap_port}", to: "127.0.0.1:${redis_port}"}
        node-rpc: {listen: "127.0.0.1:${node_tap_port}", to: "127.0.0.1:${node_port}"}
      payment:
        request:
          url: "http://127.0.0.1:${api_port}/payouts"
          body: {id: "{id}", address: "{address}", sat: "{amount_sat|number}"}
        accepted: [202]
        status: {url: "/payouts/{id}", paid: {/state: confirmed}}
        paid_within_s: 45
        wait_for_open_s: 150
        wallet: {name: payouts}
        max_fee_sat: 10000
    workload: {clients: 1, rate_per_s: 0, duration_s: 15, undisturbed_s: 2, think_ms: 400}
