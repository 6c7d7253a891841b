# HashiCorp Vault. Run `roulette explore explore.yaml --keep-going` in a copy of this folder, with
# `vault` and `curl` on the PATH.
title: Three Vault nodes on Raft sign with the transit engine
description: The active node signs, and the standbys forward requests to it. Any two nodes elect one.
tags: [signing, vault]
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        vault-1:
          command: [bash, node.sh, "1"]
          ready:
            http: "http://127.0.0.1:28301/v1/sys/health?standbyok=true"
            command: [test, -e, runs/vault/provisioned]
          data: {dir: runs/vault/data-1, disposable: true}
        vault-2:
          command: [bash, node.sh, "2"]
          ready:
            http: "http://127.0.0.1:28302/v1/sys/health?standbyok=true"
            command: [test, -e, runs/vault/provisioned]
          data: {dir: runs/vault/data-2, disposable: true}
        vault-3:
          command: [bash, node.sh, "3"]
          ready:
            http: "http://127.0.0.1:28303/v1/sys/health?standbyok=true"
            command: [test, -e, runs/vault/provisioned]
          data: {dir: runs/vault/data-3, disposable: true}
      leader: {command: [bash, leader.sh]}
      taps:                    # Raft and forwarded requests, both inside TLS
        cluster-1: {listen: "127.0.0.1:28321", to: "127.0.0.1:28311"}
        cluster-2: {listen: "127.0.0.1:28322", to: "127.0.0.1:28312"}
        cluster-3: {listen: "127.0.0.1:28323", to: "127.0.0.1:28313"}
      signing:
        scheme: ecdsa-p256
        test_key: "0360fed4ba255a9d31c961eb74c6356d68c049b8923b61fa6ce669622e60f29fb6"
        protocol: single
        quorum: {parts: [vault-1, vault-2, vault-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:28301/v1/transit/sign/test",
                 "http://127.0.0.1:28302/v1/transit/sign/test",
                 "http://127.0.0.1:28303/v1/transit/sign/test"]
          headers: {X-Vault-Token: test-token}
          body: {input: "{digest_base64}", prehashed: true}
          signature: /data/signature
          timeout_ms: 2000
        objectives: {outage_ms: 10000}
    explore: {copy: [runs/vault]}
    workload: {rate_per_s: 5, duration_s: 15, undisturbed_s: 2}
