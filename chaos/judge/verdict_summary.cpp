// See verdict_summary.h.
#include "chaos/judge/verdict_summary.h"

#include <algorithm>

#include "chaos/judge/wording.h"
#include "common/base/strings.h"

namespace roulette::check {
namespace {

constexpr std::size_t kMostPointsListed = 8;  // verdict.json has all

// Rounded down: a watch or a hold never looks longer than it was.
std::string whole_tenths(std::int64_t ms) {
  return std::to_string(ms / 1000) + "." + std::to_string(ms % 1000 / 100) + " s";
}

std::string points_line(const Coverage& coverage) {
  std::string out = counted(coverage.points_tested.size(), "point") + " tested, " +
                    std::to_string(coverage.points_observed.size()) + " observed";
  std::size_t untested = 0;
  for (const auto& point : coverage.points_observed) {
    if (coverage.points_tested.contains(point.first) || ++untested > kMostPointsListed) continue;
    out += (untested == 1 ? "; observed and not tested: " : ", ") + point.first;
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

}  // namespace

std::vector<std::string> coverage_lines(const Verdict& verdict) {
  const Coverage& coverage = verdict.coverage;
  std::vector<std::string> out{points_line(coverage)};
  if (coverage.watched_ms)
    out.push_back("watched for " + whole_tenths(*coverage.watched_ms) + " after the last fault");
  out.push_back(chain_line(coverage.chain));
  for (const Finding& limit : coverage.limits) out.push_back("limit: " + text_of(limit));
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
    std::string line = "fault " + std::to_string(outage.fault_id) + ": " + outage.part;
    line += outage.returned_ms ? " was back after " + std::to_string(*outage.returned_ms) + " ms"
                               : " did not come back";
    if (outage.returned_ms && !outage.return_proven) line += " (unproven)";
    if (outage.service_outage_ms)
      line += "; service outage " + std::to_string(*outage.service_outage_ms) + " ms";
    out.push_back(std::move(line));
  }
  return out;
}

std::string unanswered_line(const Quantiles& undisturbed, const Quantiles& disturbed) {
  const std::uint64_t count = undisturbed.unanswered + disturbed.unanswered;
  if (count == 0) return "";
  return "includes " + counted(count, "unanswered request") + ", each counted until the run ended";
}

std::vector<std::string> other_result_lines(const Verdict& verdict) {
  if (!verdict.other) return {};
  const OtherResult& other = *verdict.other;
  const bool other_is_today = other.rules > verdict.rules;
  const VerdictKind then = other_is_today ? verdict.verdict : other.verdict;
  const VerdictKind today = other_is_today ? other.verdict : verdict.verdict;
  std::vector<std::string> out{
      "under rules " + std::to_string(std::min(other.rules, verdict.rules)) +
      ", which judged the run: " + verdict_name(then) + "; under today's rules " +
      std::to_string(kCurrentRules) + ": " + verdict_name(today) + " (the worse result counts)"};
  for (const std::string& reason : other.reasons)
    out.push_back("  rules " + std::to_string(other.rules) + ": " + reason);
  return out;
}

}  // namespace roulette::check
