# HashiCorp Vault. Run `roulette explore explore.yaml --keep-going` in a copy of this folder, with
# `vault` and `curl` on the PATH.
title: Three Vault nodes on Raft sign with the transit engine
description: The active node signs, and the standbys forward requests to it. Any two nodes elect one.
tags: [signing, vault]
parts:
  vault-1:
    command: [bash, node.sh, "1"]
    after_start:
      - {command: [bash, operate.sh, "1", initialise], creates: runs/vault/credentials}
      - {command: [bash, operate.sh, "1", unseal]}
      - {command: [bash, operate.sh, "1", provision], creates: runs/vault/token}
    start_within_s: 120
    ready: {http: "http://127.0.0.1:28301/v1/sys/health?standbyok=true"}
    data: {dir: runs/vault/data-1, disposable: true}
  vault-2:
    command: [bash, node.sh, "2"]
    after_start: [{command: [bash, operate.sh, "2", unseal]}]
    ready: {http: "http://127.0.0.1:28302/v1/sys/health?standbyok=true"}
    data: {dir: runs/vault/data-2, disposable: true}
  vault-3:
    command: [bash, node.sh, "3"]
    after_start: [{command: [bash, operate.sh, "3", unseal]}]
    ready: {http: "http://127.0.0.1:28303/v1/sys/health?standbyok=true"}
    data: {dir: runs/vault/data-3, disposable: true}
leader:
  probes:                  # a standby responds with 429, and a sealed node with 503
    vault-1: {http: "http://127.0.0.1:28301/v1/sys/health"}
    vault-2: {http: "http://127.0.0.1:28302/v1/sys/health"}
    vault-3: {http: "http://127.0.0.1:28303/v1/sys/health"}
taps:                      # Raft and forwarded requests, both inside TLS
  cluster-1: {to: "127.0.0.1:28311"}
  cluster-2: {to: "127.0.0.1:28312"}
  cluster-3: {to: "127.0.0.1:28313"}
signing:
  scheme: ecdsa-p256
  test_key:
    url: "http://127.0.0.1:28301/v1/transit/keys/test"
    headers: {X-Vault-Token: {file: runs/vault/token}}
    field: /data/keys/1/public_key
  protocol: single
  quorum: {parts: [vault-1, vault-2, vault-3], threshold: 2}
  request:
    urls: ["http://127.0.0.1:28301/v1/transit/sign/test",
           "http://127.0.0.1:28302/v1/transit/sign/test",
           "http://127.0.0.1:28303/v1/transit/sign/test"]
    headers: {X-Vault-Token: {file: runs/vault/token}}
    body: {input: "{digest_base64}", prehashed: true}
    signature: /data/signature
    timeout_ms: 2000
  objectives: {outage_ms: 10000}
workload: {rate_per_s: 5, duration_s: 15, undisturbed_s: 2}
