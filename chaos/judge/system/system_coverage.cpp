// See system_coverage.h.
#include "chaos/judge/system/system_coverage.h"

#include <algorithm>
#include <limits>
#include <map>
#include <set>
#include <sstream>

#include "chaos/judge/system/system_records.h"

namespace roulette::check {
namespace {

using system::Attempt;
using system::Hold;
using system::Outcome;
using system::Payments;

constexpr std::int64_t kClockSlackUs = 250'000;  // between two records of one moment
constexpr std::size_t kMaxPointsObserved = 1000;
constexpr std::size_t kMaxPointsNamed = 24;

const chaos::PartPlan* part_named(const History& history, const std::string& name) {
  const auto& parts = history.experiment.system->parts;
  const auto found = std::ranges::find(parts, name, &chaos::PartPlan::name);
  return found == parts.end() ? nullptr : &*found;
}

// A lost message is also recorded as held.
std::map<std::string, std::uint64_t> observed_points(const History& history) {
  std::map<std::string, std::uint64_t> out;
  for (const TapSeen& seen : history.taps) {
    if (seen.fate == "lost") continue;
    std::istringstream methods(seen.method);
    for (std::string method; std::getline(methods, method, ',');) {
      const std::string name =
          seen.tap + "." + method + (seen.answer ? ".answer.before" : ".request.before");
      if (out.size() < kMaxPointsObserved || out.contains(name)) ++out[name];
    }
  }
  return out;
}

// From when on no request can have been served by the process that the fault hit.
std::int64_t effective_us(const FaultRecord& fault) {
  return fault.reaped_us.value_or(fault.sent_us);
}

std::optional<std::int64_t> first_acceptance(const Payments& payments, std::int64_t sent_from_us) {
  std::optional<std::int64_t> out;
  for (const Attempt& attempt : payments.attempts) {
    if (attempt.outcome == Outcome::Accepted && attempt.sent_us >= sent_from_us)
      out = std::min(out.value_or(attempt.ended_us), attempt.ended_us);
  }
  return out;
}

struct Stall {
  std::int64_t from_us = 0, until_us = 0;
};

// Each time in which a client waited and no order was accepted.
std::vector<Stall> stalls_of(const Payments& payments) {
  struct Waiting {
    std::int64_t from_us = std::numeric_limits<std::int64_t>::max();
    std::optional<std::int64_t> answered_us;
  };
  std::map<std::string, Waiting> orders;
  struct Change {
    int waiting = 0;
    bool accepted = false;
  };
  std::map<std::int64_t, Change> changes;
  for (const Attempt& attempt : payments.attempts) {
    Waiting& order = orders[attempt.order];
    order.from_us = std::min(order.from_us, attempt.sent_us);
    if (attempt.outcome == Outcome::Accepted) changes[attempt.ended_us].accepted = true;
    if (attempt.outcome == Outcome::Accepted || attempt.outcome == Outcome::Refused)
      order.answered_us = std::min(order.answered_us.value_or(attempt.ended_us), attempt.ended_us);
  }
  for (const auto& [id, order] : orders) {
    ++changes[order.from_us].waiting;
    --changes[order.answered_us.value_or(payments.end_us)].waiting;
  }
  std::vector<Stall> out;
  int waiting = 0;
  std::int64_t from_us = 0;
  for (const auto& [at_us, change] : changes) {
    const bool ends = change.accepted || waiting + change.waiting <= 0;
    if (waiting > 0 && ends) out.push_back({from_us, at_us});
    if (waiting <= 0 || ends) from_us = at_us;
    waiting += change.waiting;
  }
  return out;
}

// The longest stall between the fault and the first order that was accepted after its recovery.
std::int64_t outage_us(const FaultRecord& fault, const Payments& payments,
                       const std::vector<Stall>& stalls) {
  const std::int64_t until_us = first_acceptance(payments, fault.ready_us.value_or(payments.end_us))
                                    .value_or(payments.end_us);
  std::int64_t longest = 0;
  for (const Stall& stall : stalls) {
    if (stall.from_us < until_us)
      longest = std::max(longest, stall.until_us - std::max(stall.from_us, fault.sent_us));
  }
  return longest;
}

bool return_is_proven(const History& history, const FaultRecord& fault) {
  const chaos::PartPlan* part = part_named(history, fault.victim);
  return loses_message(fault) || pauses_victim(fault) ||
         (part != nullptr && part->proves_readiness());
}

void describe_outages(const History& history, const Payments& payments, Verdict& verdict) {
  const std::vector<Stall> stalls = stalls_of(payments);
  std::set<std::string> unproven;
  for (const FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    Outage outage{fault.fault_id, fault.victim, std::nullopt,
                  fault.ready_us && return_is_proven(history, fault),
                  outage_us(fault, payments, stalls) / 1000};
    if (fault.ready_us) outage.returned_ms = (*fault.ready_us - fault.sent_us) / 1000;
    if (fault.ready_us && !outage.return_proven) unproven.insert(fault.victim);
    verdict.outages.push_back(std::move(outage));
  }
  if (unproven.empty()) return;
  const std::vector<std::string> parts(unproven.begin(), unproven.end());
  verdict.coverage.limits.push_back(Finding("readiness-unproven", {{"parts", parts}}));
}

// Older releases held no blocks, whatever the default of the file's reader is today.
std::uint32_t hold_blocks_s(const History& history) {
  return history.recorded_under == kFirstRules ? 0 : history.experiment.system->chain.hold_blocks_s;
}

void weigh_holds(const History& history, const Payments& payments, std::vector<Finding>& doubts) {
  const std::vector<Hold>& holds = payments.chain.holds;
  std::int64_t mined = 0;
  for (const Hold& hold : holds) mined += std::abs(hold.until_height - hold.from_height);
  if (mined > 0) doubts.push_back(Finding("mined-during-hold", {{"count", mined}}));
  const std::int64_t after_us = std::int64_t{hold_blocks_s(history)} * 1'000'000;
  for (const FaultRecord& fault : history.faults) {
    if (after_us == 0 || !fault.fired || !fault.ready_us) continue;
    const std::int64_t due_us = *fault.ready_us + after_us - kClockSlackUs;
    if (std::ranges::any_of(holds, [&](const Hold& hold) {
          return hold.from_us <= fault.sent_us + kClockSlackUs && hold.until_us >= due_us;
        }))
      continue;
    doubts.push_back(Finding(
        "hold-missing", {{"fault", fault.fault_id}, {"hold_blocks_s", hold_blocks_s(history)}}));
  }
}

void weigh_watch(const History& history, const Payments& payments, std::vector<Finding>& doubts) {
  const auto& within_s = history.experiment.system->payment.paid_within_s;
  std::optional<std::int64_t> recovered_us;
  for (const FaultRecord& fault : history.faults) {
    if (fault.fired && fault.ready_us)
      recovered_us = std::max(recovered_us.value_or(0), *fault.ready_us);
  }
  if (!within_s || !recovered_us) return;
  const std::int64_t watched_us =
      payments.end_us - *recovered_us -
      system::held_between(payments.chain.holds, *recovered_us, payments.end_us);
  const std::int64_t within_ms = std::int64_t{*within_s} * 1000;
  if (watched_us + kClockSlackUs >= within_ms * 1000) return;
  doubts.push_back(Finding("watch-too-short",
                           {{"watched_ms", watched_us / 1000}, {"paid_within_ms", within_ms}}));
}

// A port may be held open by a proxy. Then only an accepted order shows that the objective was met.
void weigh_returns(const History& history, const Payments& payments, std::vector<Finding>& doubts) {
  for (const FaultRecord& fault : history.faults) {
    const chaos::PartPlan* part = part_named(history, fault.victim);
    if (!fault.fired || part == nullptr || !part->returns_within_ms ||
        return_is_proven(history, fault))
      continue;
    const std::int64_t objective_ms = *part->returns_within_ms;
    const auto accepted_us = first_acceptance(payments, effective_us(fault));
    if (accepted_us && *accepted_us - fault.sent_us <= objective_ms * 1000) continue;
    Finding doubt("return-not-shown", {{"part", part->name}, {"objective_ms", objective_ms}});
    if (accepted_us) doubt.arguments["accepted_ms"] = (*accepted_us - fault.sent_us) / 1000;
    doubts.push_back(std::move(doubt));
  }
}

void weigh_points(const History& history, std::vector<Finding>& doubts) {
  const auto observed = observed_points(history);
  std::vector<std::string> names;
  for (const auto& [name, count] : observed) {
    if (names.size() < kMaxPointsNamed) names.push_back(name);
  }
  std::set<std::string> reported;
  for (const FaultRecord& fault : history.faults) {
    if (fault.fired || !chaos::parse_tap_point(fault.point) || !reported.insert(fault.point).second)
      continue;
    const auto found = observed.find(fault.point);
    if (found == observed.end()) {
      doubts.push_back(
          Finding("point-never-occurred", {{"point", fault.point}, {"observed", names}}));
    } else if (!fault.has_hit) {
      doubts.push_back(Finding("point-too-rare", {{"point", fault.point},
                                                  {"count", found->second},
                                                  {"fault", fault.fault_id},
                                                  {"occurrence", fault.occurrence}}));
    }
  }
}

}  // namespace

void describe_coverage(const History& history, const Payments& payments, Verdict& verdict) {
  const chaos::SystemPlan& plan = *history.experiment.system;
  Coverage& coverage = verdict.coverage;
  coverage.points_observed = observed_points(history);
  coverage.points_tested = verdict.faults_by_point;
  const std::vector<Hold>& holds = payments.chain.holds;
  coverage.chain = {plan.chain.mine_every_ms, plan.chain.confirmations, holds.size(),
                    system::held_between(holds, 0, payments.end_us) / 1000, hold_blocks_s(history)};
  std::optional<std::int64_t> last_us;
  bool at_message = false;
  for (const FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    last_us = std::max(last_us.value_or(0), fault.sent_us);
    at_message = at_message || (fault.has_hit && !loses_message(fault));
  }
  if (last_us) coverage.watched_ms = std::max<std::int64_t>(0, payments.end_us - *last_us) / 1000;
  if (verdict.faults_proven == 0) coverage.limits.emplace_back("no-fault-tested");
  if (!plan.payment.status) coverage.limits.emplace_back("retries-not-observed");
  if (last_us && holds.empty()) coverage.limits.emplace_back("blocks-not-held");
  if (at_message && history.recorded_under == kFirstRules)
    coverage.limits.emplace_back("sender-not-recorded");
  describe_outages(history, payments, verdict);
}

std::vector<Finding> coverage_doubts(const History& history, const Payments& payments) {
  std::vector<Finding> doubts;
  if (history.rules == kFirstRules || !payments.defects.empty()) return doubts;
  weigh_points(history, doubts);
  weigh_holds(history, payments, doubts);
  weigh_watch(history, payments, doubts);
  weigh_returns(history, payments, doubts);
  return doubts;
}

}  // namespace roulette::check
