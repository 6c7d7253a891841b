# @frostr/bifrost 2.0.2. Run it in a copy of this folder, after `npm install`.
title: One bifrost member must not sign alone
description: >-
  Two of the three members are paused. Nothing may be signed until they continue, and signing must
  resume afterwards.
tags: [signing, bifrost]
# With `call=sign`, the requests of the probe stay in the library's queue and block later ones.
configuration: {call: sign_batch}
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
    # The probe leaves a backlog. Without these 35 s, it would set the usual time of a signature.
    workload: {rate_per_s: 1, duration_s: 53, undisturbed_s: 35}
    faults:
      # Long enough for several requests to wait at the remaining member, also on a slow machine.
      # After a kill, that member would keep its peers' old nonces and not sign again. Its silence
      # would then prove nothing.
      - {probe: threshold-enforced, trigger: {at_ms: 35500}, hold_ms: 13000, signal: SIGSTOP}
