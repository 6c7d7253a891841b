// `roulette init`: an experiment file to begin with.
//
// Invariant: what it writes is valid, except that a signer's file lacks `test_key` (tests/live).
// An existing file is never overwritten.
#include <cerrno>
#include <cstring>
#include <iostream>

#include <fcntl.h>
#include <unistd.h>

#include "chaos/base/text/shell_word.h"
#include "chaos/cli/command.h"
#include "chaos/cli/discover/system_draft.h"
#include "chaos/cli/init.h"

namespace roulette::chaos::cli {
namespace {

struct InitOptions {
  std::string file = "experiment.yaml";
  bool system = false, signing = false;
};

constexpr std::string_view kTemplate =
    R"(# An experiment of Quorum Roulette: a cluster, a load, faults, and what must hold.
#   roulette run FILE --dry-run      the drawn schedule, without starting anything
#   roulette run FILE                exit 0 pass, 1 fail, 2 inconclusive, 64 this file is wrong
# Keys and values: docs/schemas/experiment.schema.json. Kill points: roulette killpoints.
title: One signer and one coordinator die while payments go out
description: >-
  Say here what you expect, in words that an auditor understands.
tags: [mine]
# The load's metrics must be within the tolerance, before the first fault and over the whole run.
steady-state-hypothesis:
  title: Withdrawals settle
  probes:
    - type: probe
      name: settle-rate
      tolerance: [3, 1000]
      provider: {type: roulette, metric: settled_per_second}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 1                      # the same seed draws the same victims and moments
    cluster:
      scheme: frost              # frost, frost-tr, dkls, musig2, single or hsm
      signers: 5
      threshold: 3               # more than half of the signers
      coordinators: 2
      ledgers: 3                 # ledger replicas
      nodes: 1                   # 2: coordinators fall back to the second Bitcoin node
      block_interval_ms: 1000
    workload:
      clients: 4                 # each sends, waits for the answer, thinks, sends
      rate_per_s: 8              # more requests, at a fixed rate
      duration_s: 30
      undisturbed_s: 8           # baseline: no fault during this time
      duplicate_share: 0.1       # sent to two coordinators at once
      conflict_share: 0.02       # another payload under a used key, which must be refused
    blast_radius: {signers: 2, coordinators: 1}   # the most that may be down at once
    faults:
      # Inside a signing round: the record is durable, the share has not left.
      - target: {role: signer}
        trigger: {point: signer.persist.signing_record.after, occurrence: 3}
        signal: SIGKILL          # or SIGTERM, SIGSTOP (with recover: {how: continue, ...})
        recover: {how: restart, after_ms: 300}
      - target: {role: coordinator}
        trigger: {point: coordinator.send.sign_request.after, occurrence: 4}
        signal: SIGKILL
        recover: {how: restart, after_ms: 400}
      # Repeatedly, on a timer.
      - target: {role: signer}
        trigger: {every_ms: 6000, jitter_ms: 1500}
        signal: SIGKILL
        recover: {how: restart, after_ms: 300}
    # Below these counts, the verdict is inconclusive.
    floor: {settled: 100, kills: 4, points: 2}
    # What must be shown: where no `require: [...]` names invariants (docs/INVARIANTS.md), all that
    # the faults above can trigger.
    expect: progress
)";

int init_command(const InitOptions& options) {
  if (options.system && options.signing)
    return report_error({ErrorKind::Usage,
                         "--system and --signing cannot be combined: use --system for a payout "
                         "service, or --signing for a signer"});
  if (options.signing)
    return write_draft(options.file, signing_file({}),
                       "a starter experiment; " + std::string(kSigningEdits));
  return write_draft(options.file, options.system ? system_file({}) : std::string(kTemplate),
                     "a starter experiment; its comments explain every key",
                     options.system ? NextStep::Explore : NextStep::DryRun);
}

const Registration kInitCommand(Task::Write, "init", [](Command& c) {
  c.summary = "Write a starter experiment file";
  c.example = "roulette init --system payout.yaml";
  auto& o = c.runs(init_command);
  c.text("FILE", o.file, "Experiment file to create; it must not exist");
  c.toggle("--system", o.system, "Target your own payout service, not the built-in cluster");
  c.toggle("--signing", o.signing, "Target your own signer, not the built-in cluster");
});

}  // namespace

int write_draft(const std::string& file, std::string_view text, const std::string& summary,
                NextStep next) {
  const auto failed = [&](ErrorKind kind, const std::string& why) {
    return report_error({kind, "cannot create " + file + ": " + why});
  };
  const int fd = ::open(file.c_str(), O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0644);
  if (fd < 0 && errno == EEXIST)
    return failed(ErrorKind::Usage, "it already exists; choose another name");
  if (fd < 0) return failed(ErrorKind::Preflight, ::strerror(errno));
  const ssize_t written = ::write(fd, text.data(), text.size());
  const bool whole = written == static_cast<ssize_t>(text.size()) && ::fsync(fd) == 0;
  const int why = errno;
  if (::close(fd) != 0 || !whole) {
    ::unlink(file.c_str());  // a file that is cut short may be valid, with fewer faults
    return failed(ErrorKind::Io, ::strerror(why));
  }
  const std::string program = shell_word(program_name());
  const std::string dry_run = program + " run " + shell_word(file) + " --dry-run\n";
  std::cout << file << ": " << summary << "\n";
  if (next == NextStep::Explore)
    std::cout << "edit it, and check it with: " << dry_run << "next: " << program << " explore "
              << shell_word(file) << "\n";
  else
    std::cout << "next: " << dry_run;
  return kExitPass;
}

}  // namespace roulette::chaos::cli
