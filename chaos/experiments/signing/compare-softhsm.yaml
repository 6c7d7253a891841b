# A single signer on SoftHSM (Debian package softhsm2), as the baseline for a threshold group:
#   roulette compare compare-softhsm.yaml compare-group.yaml
# One kill ranks nothing: add --benchmark for that.
title: A single signer with a PKCS#11 token
description: >-
  The only signer is killed and restarted after two seconds. Nothing is signed meanwhile.
tags: [signing]
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        hsm-signer:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/pkcs11_signer.py"
                    --port 28100 --data runs/softhsm']
          ready: {http: "http://127.0.0.1:28100/health"}
      signing:
        scheme: ecdsa-secp256k1
        test_key: "037de180c6546fa10b79e664f91f69f32adf83cc230a3d384488ada72e5b34a66b"
        protocol: single
        quorum: {parts: [hsm-signer], threshold: 1}
        request:
          url: "http://127.0.0.1:28100/sign"
          body: {digest: "{digest_hex}"}
          signature: /signature
        objectives: {outage_ms: 5000}
    workload: {rate_per_s: 10, duration_s: 7, undisturbed_s: 1}
    faults:
      - target: member       # in each file, the member at the same position of `quorum.parts`
        trigger: {at_ms: 1500}
        signal: SIGKILL
        recover: {how: restart, after_ms: 2000}
