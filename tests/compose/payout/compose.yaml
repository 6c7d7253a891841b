# A payout stack as a team would write it. VARIANT is careless or careful. BITCOIN is the folder of
# tools/setup with bin/bitcoind.
x-service: &service
  image: localhost/base:1
  user: "1000"
  restart: "${RESTART:-unless-stopped}"
  volumes: [/usr:/usr:ro, ./:/app:ro]

x-settings: &settings
  DATABASE_URL: postgresql://app@db/postgres
  QUEUE_HOST: queue

services:
  db:
    <<: *service
    volumes: [/usr:/usr:ro, db:/data]
    environment: {PATH: "/usr/lib/postgresql/15/bin:/bin", PGDATA: /data/pg}
    command:
      - sh
      - -c
      - |
        if [ ! -d "$$PGDATA" ]; then
          initdb --no-sync --no-locale >/dev/null && echo "host all all all trust" >>"$$PGDATA/pg_hba.conf"
        fi
        rm -f "$$PGDATA/postmaster.pid"
        exec postgres -c listen_addresses='*' -c unix_socket_directories=/tmp
    stop_signal: SIGINT
    healthcheck: {test: [CMD, pg_isready, -q, -h, 127.0.0.1, -d, postgres], interval: 30s}
    networks: [back]

  queue:
    <<: *service
    command: [redis-server, --protected-mode, "no", --save, "", --dir, /data]
    networks: [back]

  node:
    <<: *service
    container_name: regtest-node
    volumes: [/usr:/usr:ro, "${BITCOIN:?}:/opt/bitcoin:ro", node:/data]
    command: [/opt/bitcoin/bin/bitcoind, -regtest, -datadir=/data, -listen=0, -txindex, -corepolicy,
              -fallbackfee=0.0001, -rpcbind=0.0.0.0, -rpcallowip=0.0.0.0/0, -rpcuser=shop,
              "-rpcpassword=${NODE_PASSWORD:-not-a-secret}"]
    networks: [chain]

  migrate:
    <<: *service
    restart: "no"
    command: [python3, /app/shop.py, migrate]
    environment:
      <<: *settings
      NODE_URL: http://shop:${NODE_PASSWORD:-not-a-secret}@regtest-node:18443
    depends_on: {db: {condition: service_healthy}, node: {condition: service_started}}
    networks: [back, chain]

  api:
    <<: *service
    command: [python3, /app/shop.py, api]
    environment: *settings
    ports: ["127.0.0.1:18080:8080"]
    healthcheck: {test: "wget -q -O /dev/null http://127.0.0.1:8080/health", interval: 30s}
    depends_on: {migrate: {condition: service_completed_successfully}, queue: {condition: service_started}}
    networks: [back]

  worker:
    <<: *service
    command: [python3, /app/shop.py, worker, "${VARIANT:-careless}"]
    environment:
      <<: *settings
      NODE_URL: http://shop:${NODE_PASSWORD:-not-a-secret}@regtest-node:18443
    deploy: {replicas: 2}
    depends_on: {migrate: {condition: service_completed_successfully}, queue: {condition: service_started}}
    networks: [back, chain]

  debug:
    <<: *service
    profiles: [debug]
    command: [sleep, infinity]

networks: {back: {}, chain: {}}
volumes: {db: {}, node: {}}

x-roulette:
  payment:
    request: {url: "http://localhost:18080/payouts", idempotent: true, body: {id: "{id}", to: "{address}", btc: "{amount_btc}"}}
    accepted: [200]
    status: {url: "http://localhost:18080/payouts/{id}", paid: {/state: done}}
    paid_within_s: 30
