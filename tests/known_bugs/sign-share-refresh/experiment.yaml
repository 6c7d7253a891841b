# A threshold signer whose shares are refreshed. bugs.json lists the values of `flaw`.
title: A 2-of-3 FROST group signs while an operator refreshes its shares
description: The coordinator waits two seconds for a member. A refresh that fails is repeated.
configuration:
  flaw: none
  coordinator_port: 28100
  one_port: 28101
  two_port: 28102
  three_port: 28103
  one_tap_port: 28501
  two_tap_port: 28502
  three_tap_port: 28503
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        signer-1:
          command: [node, tests/known_bugs/sign-share-refresh/member.mjs, "${flaw}", "1",
                    '${one_port}', runs/sign-share-refresh/1]
          ready: {http: "http://127.0.0.1:${one_port}/health"}
          data: {dir: runs/sign-share-refresh/1, disposable: true}
        signer-2:
          command: [node, tests/known_bugs/sign-share-refresh/member.mjs, "${flaw}", "2",
                    '${two_port}', runs/sign-share-refresh/2]
          ready: {http: "http://127.0.0.1:${two_port}/health"}
          data: {dir: runs/sign-share-refresh/2, disposable: true}
        signer-3:
          command: [node, tests/known_bugs/sign-share-refresh/member.mjs, "${flaw}", "3",
                    '${three_port}', runs/sign-share-refresh/3]
          ready: {http: "http://127.0.0.1:${three_port}/health"}
          data: {dir: runs/sign-share-refresh/3, disposable: true}
        coordinator:
          command: [node, tests/known_bugs/sign-share-refresh/coordinator.mjs,
                    '${coordinator_port}', '${one_tap_port}', '${two_tap_port}',
                    '${three_tap_port}']
          ready: {http: "http://127.0.0.1:${coordinator_port}/health"}
      taps:
        member-1: {listen: "127.0.0.1:${one_tap_port}", to: "127.0.0.1:${one_port}"}
        member-2: {listen: "127.0.0.1:${two_tap_port}", to: "127.0.0.1:${two_port}"}
        member-3: {listen: "127.0.0.1:${three_tap_port}", to: "127.0.0.1:${three_port}"}
      procedures:
        refresh:
          command: [curl, -sS, --fail, --noproxy, "*", -d, "{}",
                    "http://127.0.0.1:${coordinator_port}/refresh"]
          reshares: true
          repeatable: true
      signing:
        scheme: bip340
        protocol: frost
        test_key: {url: "http://127.0.0.1:${coordinator_port}/key", field: /key}
        quorum: {parts: [signer-1, signer-2, signer-3], threshold: 2}
        request:
          url: "http://127.0.0.1:${coordinator_port}/sign"
          body: {digest: "{digest_hex}"}
        member_error: too few members
        objectives: {outage_ms: 6000}
    workload: {rate_per_s: 4, duration_s: 40, undisturbed_s: 2}
