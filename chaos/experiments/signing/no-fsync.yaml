# A toy signer group with one planted flaw; see toy_signer.py and docs/guides/signers.md.
# The group remembers its slots in runs/toy-signer, so each run goes on from the last in a series.
#   roulette run FILE --series toy                    fails one-signature-per-slot
#   roulette run FILE --series toy --var flaw=none    the correct signer passes
title: A signer must remember its slots after a power loss
description: >-
  The flawed signer records each slot but does not sync the file. After a power loss it helps to
  sign a second digest for a slot that was already signed.
tags: [signing]
configuration: {flaw: no-fsync}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer-1:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 1 --scheme ecdsa-p256 --flaw "$0"',
                    "${flaw}"]
          ready: {http: "http://127.0.0.1:28101/health"}
          data: {dir: runs/toy-signer/1, disposable: true}
        signer-2:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 2 --scheme ecdsa-p256']
          ready: {http: "http://127.0.0.1:28102/health"}
        signer-3:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 3 --scheme ecdsa-p256']
          ready: {http: "http://127.0.0.1:28103/health"}
      signing:
        scheme: ecdsa-p256
        test_key: "024d7ad2d8d0ed68798db26d855e2fe2b272cbe4e07fe7f62c9d6e8faff626c040"
        protocol: single     # in this toy, one member computes the whole signature
        quorum: {parts: [signer-1, signer-2, signer-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:28101/sign",
                 "http://127.0.0.1:28102/sign",
                 "http://127.0.0.1:28103/sign"]
          body: {digest: "{digest_hex}", slot: "{slot|number}"}
          signature: /signature
        refused: [409]
        conflicting_slots: true
        objectives: {outage_ms: 5000}
    workload: {rate_per_s: 10, duration_s: 7, undisturbed_s: 1}
    faults:
      - {target: {part: signer-1}, trigger: {at_ms: 2000}, signal: power-loss}
