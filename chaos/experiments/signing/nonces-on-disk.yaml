# A toy signer group with one planted flaw; see toy_signer.py and docs/guides/signers.md.
#   roulette run FILE                    fails nonce-unique
#   roulette run FILE --var flaw=none    the correct signer passes
title: A signer is restored from a backup and must not reuse a nonce
description: >-
  The flawed signer derives its nonces from a counter on its disk. That is safe after a kill or a
  power loss. After a rollback it uses the same nonces for new digests, which reveals the key.
tags: [signing]
configuration: {flaw: nonces-on-disk}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer-1:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 1 --scheme ecdsa-secp256k1 --flaw "$0"',
                    "${flaw}"]
          ready: {http: "http://127.0.0.1:28101/health"}
          data: {dir: runs/toy-signer/1, disposable: true}
        signer-2:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 2 --scheme ecdsa-secp256k1']
          ready: {http: "http://127.0.0.1:28102/health"}
        signer-3:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 3 --scheme ecdsa-secp256k1']
          ready: {http: "http://127.0.0.1:28103/health"}
      signing:
        scheme: ecdsa-secp256k1
        test_key: "03024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
        protocol: single     # in this toy, one member computes the whole signature
        quorum: {parts: [signer-1, signer-2, signer-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:28101/sign",
                 "http://127.0.0.1:28102/sign",
                 "http://127.0.0.1:28103/sign"]
          body: {digest: "{digest_hex}"}
          signature: /signature
        objectives: {outage_ms: 5000}
    workload: {rate_per_s: 10, duration_s: 7, undisturbed_s: 1}
    faults:
      - target: {part: signer-1}
        trigger: {at_ms: 2000}
        signal: SIGKILL
        recover: {how: rolled-back}
