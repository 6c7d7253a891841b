# A toy signer group with one planted flaw; see toy_signer.py and docs/guides/signers.md.
#   roulette run FILE                    fails member-rejoins
#   roulette run FILE --var flaw=none    the correct signer passes
title: A restarted signer must sign again
description: >-
  After its restart the flawed signer passes its health check, but takes no part in signing. The
  other two hide that until the probe kills one of them.
tags: [signing]
configuration: {flaw: never-rejoins}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer-1:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 1 --scheme bip340 --flaw "$0"',
                    "${flaw}"]
          ready: {http: "http://127.0.0.1:28101/health"}
        signer-2:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 2 --scheme bip340']
          ready: {http: "http://127.0.0.1:28102/health"}
        signer-3:
          command: [sh, -c, 'exec python3 -B "$ROULETTE_EXPERIMENTS/signing/toy_signer.py"
                    --member 3 --scheme bip340']
          ready: {http: "http://127.0.0.1:28103/health"}
      signing:
        scheme: bip340
        test_key: "024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
        protocol: single     # in this toy, one member computes the whole signature
        quorum: {parts: [signer-1, signer-2, signer-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:28101/sign",
                 "http://127.0.0.1:28102/sign",
                 "http://127.0.0.1:28103/sign"]
          body: {digest: "{digest_hex}"}
          signature: /signature
        objectives: {outage_ms: 3000}
    workload: {rate_per_s: 10, duration_s: 11, undisturbed_s: 1}
    faults:
      - {target: {part: signer-1}, trigger: {at_ms: 1200}, signal: SIGKILL}
      - {probe: member-rejoins, member: signer-1, trigger: {at_ms: 2500}}
