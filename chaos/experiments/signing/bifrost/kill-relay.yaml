# @frostr/bifrost 2.0.2. Run it in a copy of this folder, after `npm install`.
title: The relay of a bifrost group is killed and restarted
description: >-
  All members stay up. They must sign again once the relay is back.
tags: [signing, bifrost]
configuration: {call: sign}
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        relay:
          command: [node, relay.mjs, "28200"]
          ready: {http: "http://127.0.0.1:28200/", status: 426}
        member-1:
          command: [node, member.mjs, "1", "${call}", "28210", "28201", "28202", "28203"]
          ready: {http: "http://127.0.0.1:28201/health"}
        member-2:
          command: [node, member.mjs, "2", "${call}", "28210", "28201", "28202", "28203"]
          ready: {http: "http://127.0.0.1:28202/health"}
        member-3:
          command: [node, member.mjs, "3", "${call}", "28210", "28201", "28202", "28203"]
          ready: {http: "http://127.0.0.1:28203/health"}
      taps:
        nostr:
          listen: "127.0.0.1:28210"
          to: "127.0.0.1:28200"
      signing:
        scheme: bip340
        test_key: "034f355bdcb7cc0af728ef3cceb9615d90684bb5b2ca5f859ab0f0b704075871aa"
        protocol: frost
        quorum: {parts: [member-1, member-2, member-3], threshold: 2}
        request:
          urls: ["http://127.0.0.1:28201/sign",
                 "http://127.0.0.1:28202/sign",
                 "http://127.0.0.1:28203/sign"]
          body: {digest: "{digest_hex}"}
          signature: /signature
        objectives: {outage_ms: 5000}
    workload: {rate_per_s: 1, duration_s: 12, undisturbed_s: 2}
    faults:
      - {target: {part: relay}, trigger: {at_ms: 2500}, signal: SIGKILL}
