# A validator's vote signer. bugs.json lists the values of `flaw`.
title: A validator signs one vote for each height
description: It signs nothing but votes, so a driver builds one for each request.
configuration:
  flaw: none
  voter_port: 28250
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1
    system:
      parts:
        voter:
          command: [node, tests/known_bugs/votes/voter.mjs, "${flaw}", '${voter_port}', runs/votes]
          ready: {http: "http://127.0.0.1:${voter_port}/health"}
          data: {dir: runs/votes, disposable: true}
      signing:
        scheme: ed25519
        test_key: "90cc81f19c801bf13f1e7b41f1b152281fc7c0e3734c19667378c19b109a12da"
        real_messages:
          worthless: true
          hash: none
          slot: {after_hex: "080211", encoding: uint64-le}
        protocol: single
        quorum: {parts: [voter], threshold: 1}
        conflicting_slots: true
        driver: {command: [node, tests/known_bugs/votes/driver.mjs, '${voter_port}']}
        objectives: {outage_ms: 3000}
    workload: {rate_per_s: 4, duration_s: 6, undisturbed_s: 1}
    # No single signer can know what it signed after its backup was made.
    explore: {pause_ms: 2000, skip: [rolled-back]}
