# A toy signer group with one planted flaw; see toy_signer.py and docs/guides/signers.md.
#   roulette run FILE                    fails threshold-enforced
#   roulette run FILE --var flaw=none    the correct signer passes
title: One signer of a 2-of-3 group must not sign alone
description: >-
  The flawed signers keep the key that they reconstructed. When two of them are killed, the third
  continues to sign.
tags: [signing]
configuration: {flaw: keeps-key}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer-1:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 1 --scheme ed25519 --flaw "$0"',
                    "${flaw}"]
          ready: {http: "http://127.0.0.1:28101/health"}
        signer-2:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 2 --scheme ed25519 --flaw "$0"',
                    "${flaw}"]
          ready: {http: "http://127.0.0.1:28102/health"}
        signer-3:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 3 --scheme ed25519 --flaw "$0"',
                    "${flaw}"]
          ready: {http: "http://127.0.0.1:28103/health"}
      signing:
        scheme: ed25519
        test_key: "60cf6573b53ff92c29e266711989ada3306afabfd413c3d407bc5a955ec06dbc"
        protocol: single     # in this toy, one member computes the whole signature
        quorum: {parts: [signer-1, signer-2, signer-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:28101/sign",
                 "http://127.0.0.1:28102/sign",
                 "http://127.0.0.1:28103/sign"]
          body: {digest: "{digest_hex}"}
          signature: /signature
        objectives: {outage_ms: 5000}
    workload: {rate_per_s: 10, duration_s: 8, undisturbed_s: 1}
    faults:
      - {probe: threshold-enforced, trigger: {at_ms: 1500}, hold_ms: 3000}
