# GitHub Actions: a change to your payout service fails when it pays twice, or is slower or weaker than the branch it
# goes to. Copy to .github/workflows/resilience.yml. It needs two things in your repository:
#   tests/chaos/      experiments on your service (`roulette init --system`), whose parts start by `command`
#   tools/roulette.deb  the package that `tools/package` makes (docs/start/installing.md), or fetch it from where you keep it
name: resilience
on: pull_request
permissions:
  contents: read
jobs:
  baseline:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 30
    env:
      ROULETTE_RUNS: /tmp/runs
    steps:
      - uses: actions/checkout@v4
        with:
          path: change
      - uses: actions/checkout@v4
        with:
          ref: ${{ github.base_ref }}
          path: base
      - name: Install roulette, etcd and bitcoind
        run: |
          apt-get update
          apt-get install -y ./change/tools/roulette.deb
          roulette setup
      # Run both builds on the same machine, so that their latencies are comparable.
      - name: Baseline, by the build of the target branch
        working-directory: base
        run: ROULETTE_RUNS=/tmp/base roulette run ../change/tests/chaos --repeat 3
      - name: The change against it
        working-directory: change
        run: roulette run tests/chaos --repeat 3 --baseline /tmp/base --junit /tmp/junit.xml
      # Upload only the verdicts: a run folder also has unmasked logs, and may have keys.
      - name: Keep the verdicts
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: verdicts
          path: /tmp/junit.xml
