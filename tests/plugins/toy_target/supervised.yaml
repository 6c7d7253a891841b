# In a folder with copies of supervise.py and ../toy_workload/store.py:
#   python3 supervise.py store.status python3 store.py 28302 values.ndjson none &
#   roulette-toy run supervised.yaml
title: A supervised key-value store keeps what it has acknowledged
description: The store is killed under load, and its supervisor restarts it.
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        store:
          status_file: store.status
          ready: {http: "http://127.0.0.1:28302/"}
      store:
        request:
          url: "http://127.0.0.1:28302/{action}"
          body: {name: "{name}", value: "{value}"}
    workload: {clients: 0, rate_per_s: 20, duration_s: 8, undisturbed_s: 1}
    faults:
      - {target: {part: store}, trigger: {at_ms: 1500}, signal: SIGKILL}
    explore: {absence_ms: 1000, pause_ms: 500, skip: [SIGSTOP]}
