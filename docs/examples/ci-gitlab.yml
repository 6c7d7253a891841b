# GitLab CI: a change to your payout service fails when it pays twice, or is slower or weaker than the branch it goes
# to. Include it in .gitlab-ci.yml. It needs two things in your repository:
#   tests/chaos/      experiments on your service (`roulette init --system`), whose parts start by `command`
#   tools/roulette.deb  the package that `tools/package` makes (docs/start/installing.md), or fetch it from where you keep it
resilience:
  image: debian:12
  timeout: 30 minutes
  rules:
    - if: $CI_PIPELINE_SOURCE == "merge_request_event"
  variables:
    GIT_DEPTH: 0
    ROULETTE_RUNS: $CI_PROJECT_DIR/runs
  before_script:
    - apt-get update
    - apt-get install -y git ./tools/roulette.deb
    - roulette setup
  script:
    # Run both builds on the same machine, so that their latencies are comparable.
    - git worktree add /tmp/base "origin/$CI_MERGE_REQUEST_TARGET_BRANCH_NAME"
    - (cd /tmp/base && ROULETTE_RUNS=/tmp/base-runs roulette run "$CI_PROJECT_DIR/tests/chaos" --repeat 3)
    - roulette run tests/chaos --repeat 3 --baseline /tmp/base-runs --junit junit.xml
  artifacts:
    when: always
    # Only the verdicts: a run folder also has unmasked logs, and may have keys.
    reports:
      junit: junit.xml
