// See verdict_summary.h.
#include "chaos/judge/verdict_summary.h"

#include <algorithm>
#include <regex>
#include <utility>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_delays.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::chaos::judge {
namespace {

constexpr std::size_t kMostPointsListed = 8;  // verdict.json has all
constexpr std::size_t kMostSteps = 40;        // a client may retry for as long as the load lasts
constexpr std::size_t kMostViolationsListed = 3;  // of one claim
constexpr std::size_t kShownHexDigits = 12;
constexpr char kTapRole[] = "tap";

// Rounded down: a watch or a hold never looks longer than it was.
std::string whole_tenths(std::int64_t ms) {
  return std::to_string(ms / 1000) + "." + std::to_string(ms % 1000 / 100) + " s";
}

// The counts are those of the strength, in which a timed fault has no point.
std::string points_line(const Strength& strength) {
  std::string out = counted(strength.points_tested.size(), "point") + " tested";
  if (!strength.points_seen) return out;
  out += ", " + std::to_string(strength.points_seen->size()) + " observed";
  std::size_t untested = 0;
  for (const std::string& point : *strength.points_seen) {
    if (strength.points_tested.contains(point) || ++untested > kMostPointsListed) continue;
    out += (untested == 1 ? "; observed and not tested: " : ", ") + point;
  }
  if (untested > kMostPointsListed)
    out += " and " + std::to_string(untested - kMostPointsListed) + " more";
  return out;
}

std::string chain_line(const ChainConditions& chain) {
  std::string out = chain.block_interval_ms
                        ? "a block every " + std::to_string(*chain.block_interval_ms) + " ms"
                        : "blocks were not mined by the tool";
  out += "; a payment needs " + counted(chain.confirmations, "confirmation");
  if (chain.holds == 0) return out + "; blocks were never held";
  return out + "; blocks were held " + counted(chain.holds, "time") + " for " +
         whole_tenths(chain.held_ms) + " in total (hold_blocks_s " +
         std::to_string(chain.hold_blocks_s) + ")";
}

std::string limit_label(const ClaimLimit& limit) {
  return limit.waived_by.empty() ? limit.claim : "waived by `" + limit.waived_by + "`";
}

bool is_component(const Verdict& verdict, const std::string& name) {
  return std::ranges::count(verdict.labels.components, name, &Component::name) > 0;
}

std::string recovery_words(const Verdict& verdict, const Outage& outage) {
  if (outage.part == experiment::kClient) return "affected a client";
  if (const std::string target = fault::workload_target_of(outage.part); !target.empty())
    return "affected the " + target;
  if (!is_component(verdict, outage.part)) return "affected traffic at the tap " + outage.part;
  if (!outage.returned_ms) return outage.part + " did not recover";
  const std::string after = " after " + std::to_string(*outage.returned_ms) + " ms";
  if (outage.signal.empty())
    return outage.part + " recovered" + after + (outage.return_proven ? "" : " (unproven)");
  return outage.part + " was ready" + after +
         (outage.rejoined_ms
              ? ", and first seen in use after " + std::to_string(*outage.rejoined_ms) + " ms"
              : ", and was not seen in use again");
}

std::string spread_words(const Quantiles& q) {
  if (q.n == 0) return "not measured";
  return formatted("p50 %.0f ms, max %.0f ms (n %s)", q.p50, q.max, std::to_string(q.n).c_str());
}

std::string fault_words(const FaultRecord& fault) {
  const fault::FaultKind* kind = fault::find_fault(fault.signal);
  return kind == nullptr ? "is killed" : kind->timeline_words(fault);
}

// Counts a step, or a request with its response, that repeats the one before it.
std::vector<TimelineStep> folded(std::vector<TimelineStep> steps) {
  std::vector<TimelineStep> out;
  std::vector<std::size_t> times;
  const auto same = [&](std::size_t a, std::size_t b) {
    return out[a].who == out[b].who && out[a].what == out[b].what;
  };
  for (TimelineStep& step : steps) {
    out.push_back(std::move(step));
    times.push_back(1);
    for (const std::size_t length : {1U, 2U}) {
      const std::size_t n = out.size();
      if (n < 2 * length || !same(n - 1, n - 1 - length) || !same(n - length, n - 2 * length))
        continue;
      times[n - 1 - length] += times[n - 1];
      out.resize(n - length);
      times.resize(n - length);
      break;
    }
  }
  for (std::size_t i = 0; i < out.size(); ++i)
    if (times[i] > 1) out[i].what += ", " + std::to_string(times[i]) + " times";
  return out;
}

}  // namespace

std::vector<std::string> coverage_lines(const Verdict& verdict) {
  const Coverage& coverage = verdict.coverage;
  std::vector<std::string> out{
      points_line(verdict.strength),
      "strength: " + strength_sentence(verdict.strength, verdict.labels.operation)};
  if (coverage.watched_ms)
    out.push_back("watched for " + whole_tenths(*coverage.watched_ms) + " after the last fault");
  if (coverage.chain.used) out.push_back(chain_line(coverage.chain));
  for (const ClaimLimit& limit : limits_of(verdict))
    out.push_back(limit_label(limit) + ": " + text_of(limit.finding));
  return out;
}

std::vector<std::string> objective_lines(const Verdict& verdict) {
  std::vector<std::string> out;
  for (const Objective& one : verdict.objectives)
    out.push_back(one.what + ": " + one.measured + " (" + one.wanted +
                  "): " + (one.met ? "met" : "NOT MET"));
  return out;
}

std::vector<std::string> outage_lines(const Verdict& verdict) {
  std::vector<std::string> out;
  for (const Outage& outage : verdict.outages) {
    std::string line = "fault " + std::to_string(outage.fault_id) +
                       (outage.signal.empty() ? "" : " (" + outage.signal + ")") + ": " +
                       recovery_words(verdict, outage);
    if (outage.service_outage_ms)
      line += "; service outage " + std::to_string(*outage.service_outage_ms) + " ms";
    out.push_back(std::move(line));
  }
  for (const auto& [signal, metrics] : verdict.by_signal) {
    out.push_back(signal + ": service outage " + spread_words(metrics.outage) + "; first use " +
                  spread_words(metrics.rejoin));
  }
  return out;
}

std::map<std::string, Quantiles> process_recoveries(const Verdict& verdict) {
  std::map<std::string, Quantiles> out = verdict.recovery_ms;
  if (!is_component(verdict, kTapRole)) out.erase(kTapRole);
  return out;
}

const char* completed_word(const Verdict& verdict) {
  return verdict.coverage.chain.used ? "settled" : "completed";
}

std::string unanswered_line(const Quantiles& baseline, const Quantiles& disturbed) {
  const std::uint64_t count = baseline.unanswered + disturbed.unanswered;
  if (count == 0) return "";
  return "includes " + counted(count, "unanswered request") + ", counted until the run ended";
}

std::vector<std::string> other_result_lines(const Verdict& verdict) {
  if (verdict.stated() == verdict.today()) return {};
  return {"under rules " + std::to_string(verdict.stated_rules()) +
          ", which judged the run: " + verdict_name(verdict.stated()) + "; under today's rules " +
          std::to_string(kCurrentRules) + ": " + verdict_name(verdict.today()) +
          " (the worse result counts)"};
}

std::string remedy_line(const Verdict& verdict) {
  const bool failed = verdict.verdict == VerdictKind::Fail;
  std::string remedy = verdict.stories.empty() ? "" : verdict.stories.front().remedy;
  // The timeline of a violation knows its cause, and may have no remedy on purpose.
  if (!failed || verdict.stories.empty()) {
    for (const Finding& one : failed ? verdict.findings.fail : verdict.findings.inconclusive) {
      if (remedy.empty()) remedy = remedy_of(one);
    }
  }
  return remedy.empty() ? "" : (failed ? "To fix it: " : "To decide it: ") + remedy;
}

const Finding& finding_of_reason(const Verdict& verdict, std::size_t index) {
  const std::vector<Finding>& fail = verdict.findings.fail;
  return index < fail.size() ? fail[index] : verdict.findings.inconclusive.at(index - fail.size());
}

std::vector<std::string> abridged_reasons(const Verdict& verdict) {
  std::vector<std::string> out = verdict.reasons;
  std::map<std::string, std::size_t> seen;
  for (std::size_t i = 0; i < std::min(out.size(), verdict.findings.fail.size()); ++i) {
    const Claim* claim = find_claim(verdict.claims, verdict.findings.fail[i].invariant);
    if (claim == nullptr || claim->violation_count <= kMostViolationsListed + 1) continue;
    const std::size_t before = seen[claim->id]++;
    if (before > kMostViolationsListed) out[i].clear();
    if (before == kMostViolationsListed)
      out[i] = claim->id + ": and " + counted(claim->violation_count - before, "more violation");
  }
  return out;
}

std::string with_short_keys(const std::string& text) {
  static const std::regex kPrefixed(
      R"((^|[ `(])system\.(payment|signing|parts|taps|chain|hosts)\b)");
  return std::regex_replace(text, kPrefixed, "$1$2");
}

void add_fault_steps(const FaultRecord& fault, const std::string& record,
                     std::vector<TimelineStep>& steps) {
  const auto add = [&](std::int64_t t_us, std::string what) {
    steps.push_back({t_us, fault.victim, std::move(what), record});
  };
  if (hits_workload(fault)) {
    add(fault.sent_us, fault_words(fault) + " (" + fault.signal + ")");
    if (fault.ready_us) add(*fault.ready_us, "ends the fault (" + fault.signal + ")");
    return;
  }
  add(fault.sent_us, fault_words(fault) + " (" + fault.signal + ") at " + fault.point);
  if (hits_message(fault)) return;
  if (fault.restarted_us && (fault.recover == "wiped" || fault.recover == "rolled-back"))
    add(*fault.restarted_us, "is restarted with its data " + fault.recover);
  if (fault.ready_us && hits_network(fault)) return add(*fault.ready_us, "has its network back");
  if (fault.ready_us) add(*fault.ready_us, pauses_victim(fault) ? "is resumed" : "is ready again");
}

std::vector<TimelineStep> readable_timeline(std::vector<TimelineStep> steps) {
  std::ranges::stable_sort(steps, {}, &TimelineStep::t_us);
  std::vector<TimelineStep> out = folded(std::move(steps));
  if (out.size() <= kMostSteps) return out;
  const std::size_t dropped = out.size() - kMostSteps;
  const auto middle = out.begin() + kMostSteps / 2;
  middle->what = "(" + std::to_string(dropped + 1) + " steps are omitted here)";
  middle->who = "-";
  middle->aside.clear();
  out.erase(middle + 1, middle + 1 + static_cast<std::ptrdiff_t>(dropped));
  return out;
}

std::string short_hash(const std::string& hex) {
  return hex.size() > kShownHexDigits ? hex.substr(0, kShownHexDigits) + "..." : hex;
}

bool is_circumstance(const Claim& claim) {
  return claim.id == kEarlierRunsClaim || claim.id == kStarvationClaim ||
         claim.id == kPlannedExitsClaim;
}

}  // namespace roulette::chaos::judge
