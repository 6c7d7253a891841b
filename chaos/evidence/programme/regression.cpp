// Figures of two builds side by side: see regression.h.
#include "chaos/evidence/programme/regression.h"

#include <algorithm>
#include <array>
#include <cmath>
#include <functional>
#include <map>
#include <set>

#include "chaos/experiment/prng.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

using Values = std::vector<double>;
using Blocks = std::vector<Values>;  // what happened together
using Statistic = std::function<double(const Values&)>;

constexpr std::size_t kRunsAsBlocks = 3;  // so many runs show how runs differ
constexpr std::size_t kLeastBlocks = 3;
constexpr std::size_t kDraws = 400;
constexpr double kSure = 0.975;
constexpr double kMostOtherDisk = 4;  // a small write takes so many times as long
constexpr std::uint64_t kSeed = 1;    // the same records always give the same line

double median(const Values& values) {
  return judge::quantiles(values).p50;
}
double p99(const Values& values) {
  return judge::quantiles(values).p99;
}
double mean(const Values& values) {
  double sum = 0;
  for (const double value : values) sum += value;
  return values.empty() ? 0 : sum / static_cast<double>(values.size());
}

Values all_of(const Blocks& blocks) {
  Values out;
  for (const Values& block : blocks) out.insert(out.end(), block.begin(), block.end());
  return out;
}

// A kill costs all payments of its second: they are one observation, not fifty.
template <class Take>
Blocks by_second(const std::vector<EvidenceRun>& runs, Take take) {
  std::map<std::pair<std::size_t, std::int64_t>, Values> blocks;
  for (std::size_t i = 0; i < runs.size(); ++i) {
    for (const judge::Sample& sample : take(runs[i])) {
      const std::int64_t second = runs.size() >= kRunsAsBlocks ? 0 : sample.at_us / 1'000'000;
      blocks[{i, second}].push_back(sample.value);
    }
  }
  Blocks out;
  for (auto& [at, values] : blocks) out.push_back(std::move(values));
  return out;
}

Values drawn_again(const Blocks& blocks, experiment::Prng& prng) {
  Values out;
  for (std::size_t i = 0; i < blocks.size(); ++i) {
    const Values& block = blocks[prng.below(blocks.size())];
    out.insert(out.end(), block.begin(), block.end());
  }
  return out;
}

// That `now` is greater than `before` is no accident of which seconds were met.
bool surely_greater(const Blocks& before, const Blocks& now, const Statistic& statistic) {
  if (before.size() < kLeastBlocks || now.size() < kLeastBlocks) return false;
  experiment::Prng prng(kSeed);
  std::size_t greater = 0;
  for (std::size_t i = 0; i < kDraws; ++i) {
    const double then = statistic(drawn_again(before, prng));
    greater += statistic(drawn_again(now, prng)) > then ? 1 : 0;
  }
  return static_cast<double>(greater) >= kSure * kDraws;
}

std::string too_thin(const char* side, std::size_t have, std::size_t least, const char* what) {
  return std::string(side) + " too few " + what + " (" + std::to_string(have) + " of " +
         std::to_string(least) +
         " needed): use more runs (--repeat, or --baseline again) or a longer duration_s";
}

struct Question {
  std::string what;
  const char* counted;  // "payments before the first fault"
  Blocks before, now;
  Statistic statistic;  // the greater, the worse
  std::size_t least, least_to_fail;
  std::string other_machine = {};  // why nothing that takes time can be held against the build
};

// `line` has its figures. What is thin can never hold; it can be so much worse that it shows.
void hold(const Question& q, bool beyond, RegressionLine& line) {
  const std::size_t before = all_of(q.before).size(), now = all_of(q.now).size();
  const bool enough = std::min(before, now) >= q.least;
  const bool enough_to_fail = std::min(before, now) >= q.least_to_fail;
  if (beyond && enough_to_fail && surely_greater(q.before, q.now, q.statistic)) {
    line.holding = q.other_machine.empty() ? Holding::Worse : Holding::Open;
    line.why = q.other_machine.empty()
                   ? "beyond its bound, by more than the variation within the runs"
                   : q.other_machine;
  } else if (!enough) {
    const bool baseline = before < q.least;
    line.why = too_thin(baseline ? "the baseline has" : "this run has", baseline ? before : now,
                        q.least, q.counted);
  } else if (beyond) {
    line.why =
        "beyond its bound, but within the variation inside one run: use --repeat 3 to distinguish "
        "noise from a regression";
  } else {
    line.holding = Holding::Holds;
  }
}

// Something measured in ms.
RegressionLine slower(const Question& q, double times_slower, double least_ms) {
  RegressionLine line{q.what, Holding::Open, {}, {}, {}, "ms", ""};
  const Values before = all_of(q.before), now = all_of(q.now);
  if (!before.empty()) {
    line.before = q.statistic(before);
    line.bound = std::max(*line.before * times_slower, *line.before + least_ms);
  }
  if (!now.empty()) line.now = q.statistic(now);
  hold(q, line.bound && line.now && *line.now > *line.bound, line);
  return line;
}

// Why an undisturbed latency says nothing here; empty where it does.
std::string other_machine(const std::vector<EvidenceRun>& baseline,
                          const std::vector<EvidenceRun>& now) {
  const std::string remedy = ": make the baseline on this machine, with the older build";
  const Machine& here = now.front().machine;
  for (const EvidenceRun& run : baseline) {
    const Machine& there = run.machine;
    if (there.kind.empty() || here.kind.empty())
      return "no record says on which machine the baseline was made" + remedy;
    if (there.kind != here.kind)
      return "made on another machine (" + there.kind + "; here " + here.kind + ")" + remedy;
    const auto [low, high] = std::minmax(there.commit_us, here.commit_us);
    if (low > 0 && high > low * kMostOtherDisk)
      return "a small write to the disk took " + std::to_string(std::lround(there.commit_us)) +
             " us, here " + std::to_string(std::lround(here.commit_us)) + remedy;
  }
  return "";
}

RegressionLine calm(const std::vector<EvidenceRun>& baseline, const std::vector<EvidenceRun>& now) {
  const auto take = [](const EvidenceRun& run) { return run.payment_ms.undisturbed; };
  RegressionLine line = slower(
      {"median before the first fault", "requests before the first fault",
       by_second(baseline, take), by_second(now, take), median, kLeastCalmPayments, kLeastToFail},
      kMostTimesSlower, kLeastSlowerMs);
  const std::string other = other_machine(baseline, now);
  if (!other.empty()) {
    line.holding = Holding::Open;
    line.why = other;
  }
  return line;
}

// How much slower this machine was at the same work, by the line that no fault touched.
double excused(const RegressionLine& calm) {
  if (!calm.before || !calm.now || *calm.before <= 0) return 1;
  return std::clamp(*calm.now / *calm.before, 1.0, kMostTimesSlower);
}

RegressionLine availability(const std::vector<EvidenceRun>& baseline,
                            const std::vector<EvidenceRun>& now) {
  const auto take = [](const EvidenceRun& run) { return run.prompt; };
  const auto refused = [](const Values& values) { return 1 - mean(values); };
  const Question question{
      "availability", "payments",   by_second(baseline, take),   by_second(now, take), refused,
      kLeastPayments, kLeastToFail, other_machine(baseline, now)};
  const double then = 100 * mean(all_of(question.before));
  const double here = 100 * mean(all_of(question.now));
  const double bound = then - 100 * kMostLessAvailable;
  RegressionLine line{question.what, Holding::Open, then, here, bound, "%", ""};
  hold(question, here < bound, line);
  return line;
}

// Each return stands for itself.
Blocks returns(const std::vector<EvidenceRun>& runs, const std::string& role) {
  Blocks out;
  for (const EvidenceRun& run : runs) {
    const auto found = run.recoveries.find(role);
    if (found == run.recoveries.end()) continue;
    for (const double ms : found->second.ms) out.push_back({ms});
  }
  return out;
}
std::uint64_t away(const std::vector<EvidenceRun>& runs, const std::string& role) {
  std::uint64_t out = 0;
  for (const EvidenceRun& run : runs) {
    const auto found = run.recoveries.find(role);
    if (found != run.recoveries.end()) out += found->second.away;
  }
  return out;
}

void add_recoveries(const std::vector<EvidenceRun>& baseline, const std::vector<EvidenceRun>& now,
                    double excuse, std::vector<RegressionLine>& out) {
  std::set<std::string> roles;
  for (const EvidenceRun& run : baseline)
    for (const auto& [role, found] : run.recoveries) roles.insert(role);
  for (const std::string& role : roles) {
    RegressionLine line =
        slower({"recovery of " + role, "recoveries", returns(baseline, role), returns(now, role),
                median, kLeastRecoveries, kLeastRecoveries, other_machine(baseline, now)},
               kMostTimesSlower * excuse, kLeastSlowerRecoveryMs);
    if (away(baseline, role) == 0 && away(now, role) > 0) {
      line.holding = Holding::Worse;
      line.why = std::to_string(away(now, role)) + " did not come back; in the baseline all did";
    }
    out.push_back(std::move(line));
  }
}

// What held must hold, and must have been looked at.
RegressionLine invariants(const std::vector<EvidenceRun>& baseline,
                          const std::vector<EvidenceRun>& now) {
  std::set<std::string> held;
  for (const EvidenceRun& run : baseline)
    for (const judge::InvariantResult& result : run.verdict.invariants)
      if (result.status == judge::InvariantStatus::Pass) held.insert(result.id);
  std::set<std::string> failed, open;
  for (const EvidenceRun& run : now) {
    std::set<std::string> missing = held;
    for (const judge::InvariantResult& result : run.verdict.invariants) {
      if (result.status == judge::InvariantStatus::Fail) failed.insert(result.id);
      if (result.status == judge::InvariantStatus::Pass) missing.erase(result.id);
    }
    open.insert(missing.begin(), missing.end());
  }
  for (const std::string& id : failed) open.erase(id);
  const auto still =
      static_cast<double>(held.size() - open.size()) -
      static_cast<double>(std::count_if(failed.begin(), failed.end(),
                                        [&](const auto& id) { return held.contains(id); }));
  const auto count = static_cast<double>(held.size());
  RegressionLine line{"invariants that hold", Holding::Holds, count, still, count, "", ""};
  if (!failed.empty()) {
    line.holding = Holding::Worse;
    line.why = "violated: " + joined(failed, ", ");
  } else if (!open.empty() || held.empty()) {
    line.holding = Holding::Open;
    line.why =
        held.empty() ? "the baseline shows none" : "not shown any more: " + joined(open, ", ");
  }
  return line;
}

std::string metric_text(const std::optional<double>& value, const std::string& unit) {
  if (!value) return "-";
  return formatted(unit.empty() ? "%.0f" : "%.1f %s", *value, unit.c_str());
}

}  // namespace

const char* holding_name(Holding holding) {
  constexpr std::array kNames{"holds", "worse", "inconclusive"};
  return kNames.at(static_cast<std::size_t>(holding));
}

Holding Regression::holding() const {
  const auto any = [&](Holding wanted) {
    return std::any_of(lines.begin(), lines.end(),
                       [&](const RegressionLine& line) { return line.holding == wanted; });
  };
  if (any(Holding::Worse)) return Holding::Worse;
  return lines.empty() || any(Holding::Open) ? Holding::Open : Holding::Holds;
}

Regression against_baseline(const std::vector<EvidenceRun>& baseline,
                            const std::vector<EvidenceRun>& now) {
  Regression out;
  for (const EvidenceRun& run : baseline) out.baseline.push_back(run.source);
  for (const EvidenceRun& run : now) out.runs.push_back(run.source);
  if (baseline.empty() || now.empty()) return out;
  for (const EvidenceRun& earlier : baseline)
    for (const std::string& one : compare_tested(earlier.tested, now.back().tested).lines())
      if (std::ranges::count(out.changes, one) == 0) out.changes.push_back(one);
  out.lines.push_back(invariants(baseline, now));
  out.lines.push_back(availability(baseline, now));
  out.lines.push_back(calm(baseline, now));
  const double excuse = excused(out.lines.back());
  const auto disturbed = [](const EvidenceRun& run) { return run.payment_ms.disturbed; };
  out.lines.push_back(slower({"p99 under faults", "requests under faults",
                              by_second(baseline, disturbed), by_second(now, disturbed), p99,
                              kLeastPayments, kLeastPayments, other_machine(baseline, now)},
                             kMostTimesSlower * excuse, kLeastSlowerMs));
  add_recoveries(baseline, now, excuse, out.lines);
  return out;
}

std::string regression_table(const Regression& regression) {
  std::string out =
      formatted("%-32s %12s %12s %12s   \n", "against the baseline", "baseline", "now", "bound");
  for (const RegressionLine& line : regression.lines) {
    out += formatted("%-32.64s %12s %12s %12s   %s\n", line.what.c_str(),
                     metric_text(line.before, line.unit).c_str(),
                     metric_text(line.now, line.unit).c_str(),
                     metric_text(line.bound, line.unit).c_str(), holding_name(line.holding));
    if (!line.why.empty()) out += "    " + line.why + "\n";
  }
  for (const std::string& change : regression.changes)
    out += "since the baseline: " + change + "\n";
  return out;
}

std::string regression_json(const Regression& regression) {
  const auto number = [](const std::optional<double>& value) {
    return value ? ordered_json(*value) : ordered_json(nullptr);
  };
  ordered_json lines = ordered_json::array();
  for (const RegressionLine& line : regression.lines)
    lines.push_back({{"what", line.what},
                     {"result", holding_name(line.holding)},
                     {"baseline", number(line.before)},
                     {"now", number(line.now)},
                     {"bound", number(line.bound)},
                     {"unit", line.unit},
                     {"why", line.why}});
  const ordered_json out = {{"format", "roulette-regression"},
                            {"version", 1},
                            {"result", holding_name(regression.holding())},
                            {"baseline", regression.baseline},
                            {"runs", regression.runs},
                            {"changes", regression.changes},
                            {"lines", std::move(lines)}};
  return json_document(out);
}

}  // namespace roulette::chaos::evidence::programme
