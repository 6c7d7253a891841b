# Needs nats-server on the PATH. Run it in a copy of this folder, after `npm install --ignore-scripts`.
#   roulette run experiment.yaml                                  passes
#   roulette run experiment.yaml --var flaw=never-chosen-again    fails member-rejoins or quorum-continuity
#   roulette run experiment.yaml --var flaw=whole-key             fails threshold-enforced
title: A 3-of-5 FROST group over NATS signs with any three members, and never with two
tags: [signing, nats]
configuration: {flaw: none}
parts:
  broker:
    command: [nats-server, --addr, 127.0.0.1, --port, "28306", --http_port, "28307"]
    ready: {http: "http://127.0.0.1:28307/healthz"}
  member-1:
    command: [node, member.mjs, "1", "28301", "28306", runs/member-1, "${flaw}"]
    ready: {http: "http://127.0.0.1:28301/health"}
  member-2:
    command: [node, member.mjs, "2", "28302", "28306", runs/member-2, "${flaw}"]
    ready: {http: "http://127.0.0.1:28302/health"}
  member-3:
    command: [node, member.mjs, "3", "28303", "28306", runs/member-3, "${flaw}"]
    ready: {http: "http://127.0.0.1:28303/health"}
  member-4:
    command: [node, member.mjs, "4", "28304", "28306", runs/member-4, "${flaw}"]
    ready: {http: "http://127.0.0.1:28304/health"}
  member-5:
    command: [node, member.mjs, "5", "28305", "28306", runs/member-5, "${flaw}"]
    ready: {http: "http://127.0.0.1:28305/health"}
taps:
  nats: {to: "127.0.0.1:28306", each_member: true}
signing:
  scheme: bip340
  test_key: "02ca4b5803704724720bb6add59022a5324fdeccb122dc12ba1d47f11579e3a395"
  protocol: frost
  quorum:
    parts: [member-1, member-2, member-3, member-4, member-5]
    threshold: 3
    nonce_field: commitment
  request:
    urls: ["http://127.0.0.1:28301/sign", "http://127.0.0.1:28302/sign", "http://127.0.0.1:28303/sign",
           "http://127.0.0.1:28304/sign", "http://127.0.0.1:28305/sign"]
    body: {digest: "{digest_hex}"}
    signature: /signature
  objectives: {outage_ms: 2000}
workload: {rate_per_s: 1, duration_s: 10, undisturbed_s: 2}
faults:
  - {probe: threshold-enforced, trigger: {at_ms: 3000}}
