// The table of rules and the order in which they are tried: see signer_rules.h.
#include "chaos/cluster/conform/signer_rules.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "chaos/cluster/conform/examiner.h"
#include "chaos/cluster/conform/process_rules.h"
#include "chaos/cluster/conform/request_rules.h"
#include "common/base/strings.h"

namespace roulette::chaos::cluster::conform {
namespace {

enum class When : std::uint8_t {
  BeforeAndAfterRestart,
  AsFirstRestart,  // needs the process
  WithProcess,
  Last
};

struct Row {
  const char* rule;
  const char* text;
  When when;
  void (*once)(Examiner&) = nullptr;
  void (*shaped)(Examiner&, InputShape) = nullptr;
};

constexpr Row by_shape(const char* rule, const char* text, void (*check)(Examiner&, InputShape)) {
  return {rule, text, When::BeforeAndAfterRestart, nullptr, check};
}

// journal-check-first must come before any journal check, and quarantine ends all signing.
constexpr Row kRows[] = {
    {"greeting", "it sends a greeting with its name, and reports its epoch and group",
     When::BeforeAndAfterRestart, rules::greeting},
    {"journal-check-first", "it issues no nonce before its journal is checked against the ledger",
     When::BeforeAndAfterRestart, rules::journal_check_first},
    {"coordinators-only",
     "it serves only the cluster's coordinators, and only while they follow the protocol",
     When::BeforeAndAfterRestart, rules::coordinators_only},
    by_shape("signs",
             "it signs a payment that a client requested, and answers an exact retry with the same "
             "bytes",
             rules::signs_payments),
    by_shape("journal-head", "its shares and its status report the head of its journal",
             rules::journal_head),
    by_shape("nonce-signs-once", "each nonce is used at most once", rules::nonce_signs_once),
    by_shape("nonce-of-connection", "a nonce is valid only on the connection that received it",
             rules::nonce_of_connection),
    {"nonce-pool", "it keeps the 64 newest nonces of a connection, usable in any order",
     When::BeforeAndAfterRestart, rules::nonce_pool},
    by_shape("one-outpoint", "it signs at most one transaction per coin", rules::one_outpoint),
    by_shape("one-withdrawal", "it signs at most one transaction per withdrawal",
             rules::one_withdrawal),
    by_shape("own-group", "nothing is signed for another group or share epoch", rules::own_group),
    by_shape("well-formed", "only plain transactions and valid sessions are signed",
             rules::well_formed),
    by_shape("own-limits", "fee, payees, coins and amount stay within its own limits",
             rules::own_limits),
    by_shape("asked-by-client", "only what a listed client asked for is signed",
             rules::asked_by_client),
    {"record-before-share", "it sends a share only after its record is durable",
     When::AsFirstRestart, rules::record_before_share},
    {"bindings-survive", "coins and withdrawals stay bound to their transactions across restarts",
     When::WithProcess, rules::bindings_survive},
    {"new-epoch", "each start has a new epoch, and earlier nonces become invalid",
     When::WithProcess, rules::new_epoch},
    {"drains", "on SIGTERM it finishes its sessions, opens no new one, and exits with 0 within 3 s",
     When::WithProcess, rules::drains},
    {"stops-without-journal", "it exits when its journal cannot be written", When::WithProcess,
     rules::stops_without_journal},
    {"fresh-nonces", "no nonce or epoch repeats, also when it starts twice from the same files",
     When::Last, rules::fresh_nonces},
    {"quarantine", "it stops signing if its journal was rolled back", When::Last,
     rules::quarantine},
};

class Examination {
 public:
  Examination(Examiner& exam, const std::vector<std::string>& only) : exam_(exam) {
    for (const Row& row : kRows) {
      RuleResult finding{row.rule, row.text, RuleOutcome::Holds, ""};
      const bool needs_process = row.when == When::AsFirstRestart || row.when == When::WithProcess;
      if (!only.empty() && std::ranges::count(only, finding.rule) == 0)
        skip(finding, "not selected by --rule");
      else if (needs_process && !exam.has_process())
        skip(finding, "the tool must start the signer to test this rule: use --command");
      findings_.push_back(std::move(finding));
    }
  }

  std::vector<RuleResult> run(const std::function<void(const RuleResult&)>& report) {
    for (std::size_t i = 0; i < findings_.size(); ++i)
      if (kRows[i].when == When::BeforeAndAfterRestart) try_rule(i, "");
    for (std::size_t i = 0; i < findings_.size(); ++i)
      if (kRows[i].when == When::AsFirstRestart) try_rule(i, "");
    needs_restart_ = true;
    for (std::size_t i = 0; i < findings_.size(); ++i) {
      const bool again = kRows[i].when == When::BeforeAndAfterRestart;
      if (again && exam_.has_process()) try_rule(i, "after a restart");
      if (kRows[i].when >= When::WithProcess) try_rule(i, "");
      report(findings_[i]);
    }
    return std::move(findings_);
  }

 private:
  static void skip(RuleResult& finding, const char* why) {
    finding.outcome = RuleOutcome::NotTried;
    finding.why = why;
  }

  void try_rule(std::size_t index, std::string circumstances) {
    const Row& row = kRows[index];
    RuleResult& finding = findings_[index];
    if (finding.outcome != RuleOutcome::Holds) return;
    if (findings_.front().outcome == RuleOutcome::Broken)
      return skip(finding, "it sends no greeting");
    // What a failed power loss left of its files must not count against another rule.
    if (std::exchange(needs_new_folder_, false))
      exam_.start_from(SignerProcess::Copy::BeforeFirstStart);
    if (row.when == When::BeforeAndAfterRestart && std::exchange(needs_restart_, false))
      exam_.restart();
    exam_.start();
    if (row.once != nullptr) row.once(exam_);
    for (const InputShape shape : kShapes) {
      if (row.shaped == nullptr || exam_.stopped()) break;
      row.shaped(exam_, shape);
      if (!exam_.stopped()) continue;
      circumstances += circumstances.empty() ? "" : ", ";
      circumstances += shape.inputs == 1 ? "one input" : std::to_string(shape.inputs) + " inputs";
    }
    std::tie(finding.outcome, finding.why) = exam_.conclude();
    if (finding.outcome == RuleOutcome::Holds) return;
    if (!circumstances.empty()) finding.why += " (" + circumstances + ")";
    needs_new_folder_ = exam_.has_process() && row.when != When::BeforeAndAfterRestart;
  }

  Examiner& exam_;
  std::vector<RuleResult> findings_;  // by row; Holds until a try says otherwise
  bool needs_new_folder_ = false, needs_restart_ = false;
};

}  // namespace

Status check_rule_names(const std::vector<std::string>& names) {
  const std::string known = joined(kRows, ", ", &Row::rule);
  for (const std::string& name : names) {
    if (std::ranges::none_of(kRows, [&](const Row& row) { return name == row.rule; }))
      return Error{ErrorKind::Usage, "--rule " + name + ": unknown; the rules are " + known};
  }
  return {};
}

std::vector<RuleResult> examine(runtime::EventLoop& loop, const Files& files,
                                SignerProcess* process, const std::vector<std::string>& only,
                                const std::function<void(const RuleResult&)>& report) {
  Examiner exam(loop, files, process);
  return Examination(exam, only).run(report);
}

}  // namespace roulette::chaos::cluster::conform
