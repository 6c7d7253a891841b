# HashiCorp Vault. Run `roulette run maintain.yaml` in a copy of this folder, with `vault` and `curl`
# on the PATH. With `--var new_vault=NAME`, the rolling restart is an upgrade to that program.
# Then remove the last fault: Vault supports a downgrade only with a snapshot of the older data.
title: Kills interrupt key rotations and a rolling restart of three Vault nodes
description: >-
  Hypothesis: an interrupted rotation of the transit key can be repeated, its first version still
  signs afterwards, and a node that is killed while it starts rejoins.
tags: [signing, vault, procedure]
configuration:
  new_vault: vault
parts:
  vault-1:
    command: [bash, node.sh, "1"]
    upgrade: {command: [bash, node.sh, "1", "${new_vault}"]}
    after_start:
      - {command: [bash, operate.sh, "1", initialise], creates: runs/vault/credentials}
      - {command: [bash, operate.sh, "1", unseal]}
      - {command: [bash, operate.sh, "1", provision], creates: runs/vault/token}
    start_within_s: 120
    ready: {http: "http://127.0.0.1:28301/v1/sys/health?standbyok=true"}
    data: {dir: runs/vault/data-1, disposable: true}
  vault-2:
    command: [bash, node.sh, "2"]
    upgrade: {command: [bash, node.sh, "2", "${new_vault}"]}
    after_start: [{command: [bash, operate.sh, "2", unseal]}]
    ready: {http: "http://127.0.0.1:28302/v1/sys/health?standbyok=true"}
    data: {dir: runs/vault/data-2, disposable: true}
  vault-3:
    command: [bash, node.sh, "3"]
    upgrade: {command: [bash, node.sh, "3", "${new_vault}"]}
    after_start: [{command: [bash, operate.sh, "3", unseal]}]
    ready: {http: "http://127.0.0.1:28303/v1/sys/health?standbyok=true"}
    data: {dir: runs/vault/data-3, disposable: true}
leader:
  probes:                  # a standby responds with 429, and a sealed node with 503
    vault-1: {http: "http://127.0.0.1:28301/v1/sys/health"}
    vault-2: {http: "http://127.0.0.1:28302/v1/sys/health"}
    vault-3: {http: "http://127.0.0.1:28303/v1/sys/health"}
procedures:
  rotate-storage:          # the key that encrypts the storage
    command: [bash, operate.sh, "1", rotate-storage]
    repeatable: true
  rotate:                  # the transit key
    command: [bash, operate.sh, "1", rotate]
    repeatable: true
    timeout_ms: 30000
    attempts: 10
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
    body: {input: "{digest_base64}", prehashed: true, key_version: 1}
    signature: /data/signature
    timeout_ms: 2000
  objectives: {outage_ms: 10000}
workload: {rate_per_s: 5, duration_s: 600, undisturbed_s: 2}
sequence: {}
faults:
  - {target: {procedure: rotate}, do: procedure}
  - {target: {procedure: rotate-storage}, do: procedure}
  - {target: {procedure: rotate}, do: procedure}
  - {target: sender, during_recovery: true, trigger: {point: "vault-1.fsync(raft.db).before"},
     signal: SIGKILL, recover: {after_ms: 10500}}
  - {target: {procedure: rotate}, do: procedure}
  - {target: sender, during_recovery: true, trigger: {point: "vault-2.fsync(vault.db).before"},
     signal: SIGKILL, recover: {after_ms: 10500}}
  - {target: {part: vault-1}, do: upgrade, recover: {after_ms: 10500}}
  - {target: sender, during_recovery: true, trigger: {point: vault-1.fsync.before}, signal: SIGKILL}
  - {target: {parts: [vault-2, vault-3]}, do: upgrade, recover: {after_ms: 10500}}
  - {target: {procedure: rotate}, do: procedure}
  - {target: {parts: [vault-3, vault-2, vault-1]}, do: downgrade, recover: {after_ms: 10500}}
