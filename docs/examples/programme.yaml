# Input for `roulette programme FOLDER`: the facts that are not in that folder's bundles.
format: roulette-programme
version: 1
title: Resilience tests of 2026
from: 2026-01-01                   # both days are included; dates are in UTC
to: 2026-12-31
# trust: "SHA256:..."              as `roulette key show` prints it: the key that may sign bundles, or a list
# governance:                      the audit log, which shows whether a run is missing
#   - {folder: rules, fingerprint: "SHA256:..."}
# tsa: tsa.pem                     the certificates of the authority whose time stamps confirm the dates
# people:                          a person's names in the audit log, or key fingerprints
#   - {name: Ben Example, signs_as: [ben]}
services:
  payouts:
    operated_by: Ana Example
    recovery_objective_s: 60
    test_every_days: 100           # optional: the test interval
tests:
  - bundle: march.tar              # lies beside this file
    service: payouts
    tested_by: Ben Example         # not its operator; optional if a signature names the tester
    reason: quarterly test
  - bundle: june.tar
    service: payouts
    tested_by: Ben Example
    reason: retest of F-1
findings:
  - id: F-1
    service: payouts
    found_in: march.tar
    what: a payment was made twice after a kill
    owner: Ana Example
    deadline: 2026-05-31
    retested_in: june.tar          # once there is a retest
    # fix: raised the lease        a change that no record shows
