# A 2-of-3 Schnorr group with a refresh and a second version. bugs.json lists the values of `flaw`.
title: Three Schnorr members refresh their shares and are upgraded
description: Any member leads a round with one peer. Each run begins with newly dealt shares.
configuration:
  flaw: none
  first_port: 28401
  second_port: 28402
  third_port: 28403
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        member-1:
          before_start:
            - command: [python3, -B, tests/known_bugs/resharing/ceremony.py, deal, "1",
                        runs/resharing/1]
          command: [python3, -B, tests/known_bugs/resharing/member.py, "${flaw}", "1",
                    runs/resharing/1, '${first_port}', '${second_port}', '${third_port}']
          upgrade:
            command: [python3, -B, tests/known_bugs/resharing/member_v2.py, "${flaw}", "1",
                      runs/resharing/1, '${first_port}', '${second_port}', '${third_port}']
          ready: {http: "http://127.0.0.1:${first_port}/status"}
          data: {dir: runs/resharing/1, disposable: true}
        member-2:
          before_start:
            - command: [python3, -B, tests/known_bugs/resharing/ceremony.py, deal, "2",
                        runs/resharing/2]
          command: [python3, -B, tests/known_bugs/resharing/member.py, "${flaw}", "2",
                    runs/resharing/2, '${first_port}', '${second_port}', '${third_port}']
          upgrade:
            command: [python3, -B, tests/known_bugs/resharing/member_v2.py, "${flaw}", "2",
                      runs/resharing/2, '${first_port}', '${second_port}', '${third_port}']
          ready: {http: "http://127.0.0.1:${second_port}/status"}
          data: {dir: runs/resharing/2, disposable: true}
        member-3:
          before_start:
            - command: [python3, -B, tests/known_bugs/resharing/ceremony.py, deal, "3",
                        runs/resharing/3]
          command: [python3, -B, tests/known_bugs/resharing/member.py, "${flaw}", "3",
                    runs/resharing/3, '${first_port}', '${second_port}', '${third_port}']
          upgrade:
            command: [python3, -B, tests/known_bugs/resharing/member_v2.py, "${flaw}", "3",
                      runs/resharing/3, '${first_port}', '${second_port}', '${third_port}']
          ready: {http: "http://127.0.0.1:${third_port}/status"}
          data: {dir: runs/resharing/3, disposable: true}
      taps:
        to-third: {to: "127.0.0.1:${third_port}"}
      procedures:
        refresh:
          command: [python3, -B, tests/known_bugs/resharing/ceremony.py, refresh,
                    '${first_port}', '${second_port}', '${third_port}']
          check: [python3, -B, tests/known_bugs/resharing/ceremony.py, check,
                  '${first_port}', '${second_port}', '${third_port}']
          repeatable: true
          reshares: true
          timeout_ms: 5000
          retry_after_ms: 200
      signing:
        scheme: bip340
        test_key: "58b0d3d913bb92b9cde5c06ac9922d77cfa3fcb8c63e00953da70ad8271f8898"
        protocol: frost
        quorum: {parts: [member-1, member-2, member-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:${first_port}/sign", "http://127.0.0.1:${second_port}/sign",
                 "http://127.0.0.1:${third_port}/sign"]
          body: {digest: "{digest_hex}"}
        objectives: {outage_ms: 1500}
    workload: {rate_per_s: 4, duration_s: 14, undisturbed_s: 1}
    # A share from before a refresh is useless by design.
    explore: {pause_ms: 2000, skip: [rolled-back]}
