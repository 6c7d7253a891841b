# A 2-of-3 FROST group behind a relay. bugs.json lists the values of `flaw`.
title: Three FROST members sign through a WebSocket relay
description: Any member leads a round with one peer. Each keeps one connection to the relay.
configuration:
  flaw: none
  relay_port: 28200
  relay_tap_port: 28210
  first_port: 28201
  second_port: 28202
  third_port: 28203
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        relay:
          command: [node, tests/known_bugs/signer/relay.mjs, '${relay_port}']
          ready: {http: "http://127.0.0.1:${relay_port}/health"}
        member-1:
          command: [node, tests/known_bugs/signer/member.mjs, "${flaw}", "1", '${first_port}',
                    '${relay_tap_port}', runs/signer/1]
          ready: {http: "http://127.0.0.1:${first_port}/health"}
          data: {dir: runs/signer/1, disposable: true}
        member-2:
          command: [node, tests/known_bugs/signer/member.mjs, "${flaw}", "2", '${second_port}',
                    '${relay_tap_port}', runs/signer/2]
          ready: {http: "http://127.0.0.1:${second_port}/health"}
          data: {dir: runs/signer/2, disposable: true}
        member-3:
          command: [node, tests/known_bugs/signer/member.mjs, "${flaw}", "3", '${third_port}',
                    '${relay_tap_port}', runs/signer/3]
          ready: {http: "http://127.0.0.1:${third_port}/health"}
          data: {dir: runs/signer/3, disposable: true}
      taps:
        link: {listen: "127.0.0.1:${relay_tap_port}", to: "127.0.0.1:${relay_port}"}
      signing:
        scheme: bip340
        test_key: "03f43ad62bb41a3880147a684d2654f79d6da7a4cec1b71bba299d83dccaeefb9c"
        protocol: frost
        quorum: {parts: [member-1, member-2, member-3], threshold: 2}
        driver:
          command: [node, tests/known_bugs/signer/driver.mjs, '${first_port}', '${second_port}',
                    '${third_port}']
        objectives: {outage_ms: 3000}
    workload: {rate_per_s: 2, duration_s: 12, undisturbed_s: 1}
    explore: {pause_ms: 4000}
