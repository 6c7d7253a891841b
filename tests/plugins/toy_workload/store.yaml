# In a folder with a copy of store.py:
#   roulette-toy run store.yaml                     passes
#   roulette-toy run store.yaml --var bug=buffers   fails writes-kept
title: A key-value store keeps what it has acknowledged
description: The store is killed under load. Afterwards every acknowledged write must be read back.
configuration: {bug: none}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        store:
          command: [python3, -B, store.py, "28301", values.ndjson, "${bug}"]
          ready: {http: "http://127.0.0.1:28301/"}
      store:
        request:
          url: "http://127.0.0.1:28301/{action}"
          body: {name: "{name}", value: "{value}"}
        refused: [403]
    workload: {clients: 0, rate_per_s: 20, duration_s: 8, undisturbed_s: 1}
    faults:
      - {target: {part: store}, trigger: {at_ms: 1500}, signal: SIGKILL}
    explore: {absence_ms: 1000, pause_ms: 500}
