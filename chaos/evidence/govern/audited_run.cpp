// See audited_run.h.
#include "chaos/evidence/govern/audited_run.h"

#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/audit_log.h"
#include "chaos/evidence/govern/exploration_plan.h"
#include "common/base/json_text.h"

namespace roulette::chaos::evidence::govern {
namespace {

std::string in_log(const std::string& what) {
  return std::string(kLogFile) + ": " + what;
}

// Why the log's last run is another than this one.
std::string difference(const json& began, const json& ended, const RecordedRun& run) {
  if (began.at("kind") != run.approval_scope) return "kind of system";
  if (began.at("experiment") != run.experiment) return "experiment.yaml";
  if (began.at("seed") != run.seed) return "seed";
  if (began.at("duration_s") != run.duration_s) return "duration";
  if (began.at("schedule") != run.schedule) return "schedule";
  if (began.contains(kFootprint) && json_line(began.at(kFootprint)) != run.footprint)
    return "footprint";
  if (ended.at("history") != run.history) return "history.ndjson";
  return "";
}

}  // namespace

AuditedRun check_audited_run(std::string_view text, const RecordedRun& run) {
  const Reading log = read_log(text);
  AuditedRun out{log.fingerprint(), log.entries.size(), "", {}, log.findings};
  if (log.torn_bytes > 0) out.findings.push_back(in_log("its last line is cut short"));
  if (!out.findings.empty()) return out;
  const AuditEntry& last = log.entries.back();
  if (last.act != acts::kEnded) {
    out.findings.push_back(in_log("entries are missing at its end: the last one is " +
                                  std::to_string(last.number) + ", '" + last.act +
                                  "', and not the end of this run"));
    return out;
  }
  const auto number = last.facts.at("run").get<std::uint64_t>();
  const AuditEntry& began = log.entries.at(number - 1);
  try {
    const std::string other = difference(began.facts, last.facts, run);
    if (!other.empty())
      out.findings.push_back(in_log("its last run, entry " + std::to_string(number) +
                                    ", does not match this run's " + other));
  } catch (const json::exception&) {
    out.findings.push_back(in_log("entry " + std::to_string(number) + " does not say what ran"));
  }
  const GovernedRunFacts& facts = log.state.runs().at(number);
  out.who = facts.who;
  if (facts.plan != 0) {
    const auto& approvers = log.state.plans().at(facts.plan).approvers;
    out.approvers.assign(approvers.begin(), approvers.end());
  }
  return out;
}

}  // namespace roulette::chaos::evidence::govern
