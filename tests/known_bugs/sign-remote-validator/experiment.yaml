# A validator's remote signer behind two sentries. bugs.json lists the values of `flaw`.
title: Two sentries pass votes to a remote signer
description: The signer keeps its last signed slot in a file, and signs one digest for each slot.
configuration:
  flaw: none
  signer_port: 28801
  signer_tap_port: 28851
  sentry_1_port: 28811
  sentry_2_port: 28812
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer:
          command: [node, tests/known_bugs/sign-remote-validator/signer.mjs, "${flaw}",
                    '${signer_port}', runs/sign-remote-validator/signer]
          ready: {http: "http://127.0.0.1:${signer_port}/key"}
          data: {dir: runs/sign-remote-validator/signer, disposable: true}
        sentry-1:
          command: [node, tests/known_bugs/sign-remote-validator/sentry.mjs, '${sentry_1_port}',
                    '${signer_tap_port}']
          ready: {http: "http://127.0.0.1:${sentry_1_port}/health"}
        sentry-2:
          command: [node, tests/known_bugs/sign-remote-validator/sentry.mjs, '${sentry_2_port}',
                    '${signer_tap_port}']
          ready: {http: "http://127.0.0.1:${sentry_2_port}/health"}
      taps:
        votes: {listen: "127.0.0.1:${signer_tap_port}", to: "127.0.0.1:${signer_port}"}
      signing:
        scheme: ed25519
        protocol: single
        test_key: {url: "http://127.0.0.1:${signer_port}/key", field: /key}
        quorum: {parts: [signer], threshold: 1}
        request:
          urls: ["http://127.0.0.1:${sentry_1_port}/sign", "http://127.0.0.1:${sentry_2_port}/sign"]
          body: {slot: "{slot|number}", digest: "{digest_hex}"}
        refused: [409]
        conflicting_slots: true
        objectives: {outage_ms: 5000}
    # A single signer cannot notice that its only record was rolled back.
    explore: {skip: [rolled-back]}
    workload: {rate_per_s: 5, duration_s: 20, undisturbed_s: 2}
