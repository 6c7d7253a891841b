# The toy signer group of chaos/experiments/signing, which is in the folder SIGNER. FLAW is none or
# one of its planted flaws.
x-member: &member
  image: localhost/base:1
  user: "1000"
  restart: always
  volumes: [/usr:/usr:ro, "${SIGNER:?}:/app:ro"]
  entrypoint: [python3, -B, /app/toy_signer.py, --flaw, "${FLAW:-none}", --data, /data,
               --hosts, signer-1, signer-2, signer-3, --ports, "7000", "7000", "7000", --member]
  stop_signal: SIGINT

services:
  signer-1: {<<: *member, command: ["1"]}
  signer-2: {<<: *member, command: ["2"]}
  signer-3: {<<: *member, command: ["3"]}

x-roulette:
  signing:
    scheme: bip340
    test_key: "024c3f6cb1580594fa9e2670afa5ac4795f33f79fed5fdedba14c647f5e96a74"
    quorum: {parts: [signer-1, signer-2, signer-3], threshold: 2}
    request: {urls: ["http://signer-1:7000/sign", "http://signer-2:7000/sign", "http://signer-3:7000/sign"], body: {digest: "{digest_hex}"}, signature: /signature}
