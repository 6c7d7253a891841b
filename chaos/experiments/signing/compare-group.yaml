# The correct toy group, as the second configuration. It gets the faults of the first file:
#   roulette compare compare-softhsm.yaml compare-group.yaml
# One kill ranks nothing: add --benchmark for that.
title: A 2-of-3 signer group
description: >-
  One member is killed. The other two continue to sign while it is down.
tags: [signing]
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer-1:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 1 --scheme ecdsa-secp256k1']
          ready: {http: "http://127.0.0.1:28101/health"}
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
