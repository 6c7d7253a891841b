# GitHub Actions: explore your service on every pull request (docs/guides/exploring.md).
# Copy to .github/workflows/explore.yml. It needs two files in your repository:
#   tests/chaos/service.yaml  from `roulette init --system`, with parts that start by `command`
#   tools/roulette.deb        the package that `tools/package` makes (docs/start/installing.md)
name: explore
on: pull_request
permissions:
  contents: read
jobs:
  explore:
    runs-on: ubuntu-latest
    container: debian:12
    timeout-minutes: 40  # well above the budget, so that the last run can end
    steps:
      - uses: actions/checkout@v4
      - name: Install roulette and bitcoind
        run: |
          apt-get update
          apt-get install -y ./tools/roulette.deb
          roulette setup
      # Only exit code 0 (every planned cell held) passes this step.
      #    1  a violation: the report names the faults that caused it
      #    2  inconclusive: raise --minutes, or see which cells were not reached or not proven
      #   64  an error in the file or the command line
      - name: Explore
        run: roulette explore tests/chaos/service.yaml --minutes 20 --out /tmp/exploration
      # Upload only the reports: the rest of the folder has unmasked logs, and may have keys.
      # Give junit.xml to your test reporter: it has a failure or an error unless the verdict is pass.
      - name: Keep the reports
        if: always()
        uses: actions/upload-artifact@v4
        with:
          name: exploration
          path: |
            /tmp/exploration/report.html
            /tmp/exploration/junit.xml
