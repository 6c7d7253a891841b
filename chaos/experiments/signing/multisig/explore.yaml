# Run `roulette explore explore.yaml` in a copy of this folder, with `bitcoind` and `bitcoin-cli` on
# the PATH.
title: Three wallets of bitcoind sign PSBTs as a 2-of-3 multisig
description: Each node's wallet has one key. The driver asks all of them, and needs two signatures.
tags: [signing, bitcoind]
configuration:
  port_1: 28401
  port_2: 28402
  port_3: 28403
  key_1: "025829df1053941db038072c3800d6bcb4652fc54bdf9c546703bbe7ff4a4506c5"
  key_2: "03d6abcd783aec5d4893e7780b90b91193423db1da8a5a49a219d191ed1c54bcad"
  key_3: "02e482c0a2ce7da835e51fbd7d4bf02a71cd8a0fd8c61ae185a32a4d3ba0ed347e"
extensions:
  - name: quorum-roulette
    version: 1
    system:
      parts:
        wallet-1:
          command: [bash, wallet.sh, run, "1", '${port_1}', runs/multisig/1]
          after_start:
            - command: [bash, wallet.sh, create, "1", '${port_1}', runs/multisig/1]
              creates: runs/multisig/1/created
          ready: {http: "http://127.0.0.1:${port_1}/rest/chaininfo.json"}
        wallet-2:
          command: [bash, wallet.sh, run, "2", '${port_2}', runs/multisig/2]
          after_start:
            - command: [bash, wallet.sh, create, "2", '${port_2}', runs/multisig/2]
              creates: runs/multisig/2/created
          ready: {http: "http://127.0.0.1:${port_2}/rest/chaininfo.json"}
        wallet-3:
          command: [bash, wallet.sh, run, "3", '${port_3}', runs/multisig/3]
          after_start:
            - command: [bash, wallet.sh, create, "3", '${port_3}', runs/multisig/3]
              creates: runs/multisig/3/created
          ready: {http: "http://127.0.0.1:${port_3}/rest/chaininfo.json"}
      signing:
        scheme: ecdsa-secp256k1
        test_key: "${key_1}"
        real_messages: {worthless: true, hash: sha256d, cosigner_keys: ["${key_2}", "${key_3}"]}
        protocol: single
        form: {low_s: true}
        quorum: {parts: [wallet-1, wallet-2, wallet-3], threshold: 2}
        member_error: only partly signed
        driver:
          command: [python3, psbt_driver.py, --threshold, "2",
                    --key, "${key_1}", --key, "${key_2}", --key, "${key_3}",
                    --wallet, "http://127.0.0.1:${port_1}/", runs/multisig/1/regtest/.cookie,
                    --wallet, "http://127.0.0.1:${port_2}/", runs/multisig/2/regtest/.cookie,
                    --wallet, "http://127.0.0.1:${port_3}/", runs/multisig/3/regtest/.cookie]
          timeout_ms: 2000
        objectives: {outage_ms: 3000}
    workload: {rate_per_s: 4, duration_s: 15, undisturbed_s: 2}
    explore:
      pause_ms: 4000
      also: [threshold-enforced]
