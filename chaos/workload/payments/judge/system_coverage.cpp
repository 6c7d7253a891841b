// What a run on a user's system covered, and whether that is enough for a pass: points, holds, the
// time watched, and how long each fault interrupted the service. See system_records.h.
#include <algorithm>
#include <map>
#include <set>

#include "chaos/judge/fault_proof.h"
#include "chaos/judge/own_system.h"
#include "chaos/judge/time_search.h"
#include "chaos/workload/payments/chain_control.h"
#include "chaos/workload/payments/judge/system_records.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr std::int64_t kClockSlackUs = 250'000;  // between two records of one moment

// Gives the time of the first acceptance of a request that was sent at a given time or later.
judge::FirstSuccess first_acceptances(const Payments& payments) {
  std::vector<judge::Interval> accepted;
  for (const Attempt& attempt : payments.attempts) {
    if (attempt.outcome == AttemptOutcome::Accepted)
      accepted.push_back({attempt.sent_us, attempt.ended_us});
  }
  return judge::first_success_among(std::move(accepted));
}

// Of each order, from its first request until it was refused, or accepted and its payment had
// reached the node. In records that lack those arrivals, an acceptance ends it.
std::vector<judge::Wait> order_waits(const Payments& payments) {
  std::map<std::string, judge::Wait> orders;
  for (const Attempt& attempt : payments.attempts) {
    judge::Wait& order =
        orders.emplace(attempt.order, judge::Wait{attempt.sent_us, judge::kForever, true})
            .first->second;
    order.start_us = std::min(order.start_us, attempt.sent_us);
    const bool accepted = attempt.outcome == AttemptOutcome::Accepted;
    if ((accepted || attempt.outcome == AttemptOutcome::Refused) && attempt.ended_us < order.end_us)
      order = {order.start_us, attempt.ended_us, !accepted};
  }
  std::vector<judge::Wait> out;
  for (auto& [id, order] : orders) {
    const std::int64_t accepted_us = order.unanswered ? order.start_us : order.end_us;
    if (order.end_us == judge::kForever) order.end_us = payments.end_us;
    if (payments.node && payments.node->arrivals.contains(id))
      order = {order.start_us, std::max(accepted_us, payments.node->arrivals.at(id).seen_us),
               false};
    else if (payments.node && !order.unanswered)
      order = {order.start_us, payments.end_us, true};
    out.push_back(order);
  }
  std::ranges::stable_sort(out, {}, &judge::Wait::start_us);
  return out;
}

void describe_outages(const SystemHistory& history, const Payments& payments,
                      judge::Assessment& out) {
  const std::vector<judge::ServiceOutage> outages = order_outages(payments);
  std::vector<judge::Interval> paid;
  for (const judge::Wait& wait : order_waits(payments)) {
    if (!wait.unanswered) paid.push_back({wait.start_us, wait.end_us});
  }
  const judge::FirstSuccess first_success =
      payments.node ? judge::first_success_among(std::move(paid)) : first_acceptances(payments);
  std::set<std::string> unproven;
  for (const judge::FaultRecord& fault : history.faults) {
    if (!fault.fired) continue;
    const std::int64_t until_us =
        first_success(fault.ready_us.value_or(payments.end_us)).value_or(payments.end_us);
    judge::Outage outage{fault.fault_id, fault.victim, std::nullopt,
                         fault.ready_us && judge::return_is_proven(history, fault),
                         judge::longest_outage(outages, {fault.sent_us, until_us}).us / 1000};
    if (fault.ready_us) outage.returned_ms = (*fault.ready_us - fault.sent_us) / 1000;
    if (fault.ready_us && !outage.return_proven) unproven.insert(fault.victim);
    out.verdict.outages.push_back(std::move(outage));
  }
  if (unproven.empty()) return;
  const std::vector<std::string> parts(unproven.begin(), unproven.end());
  out.state(judge::Claim::waived("readiness-proven", "system.parts.*.ready",
                                 judge::Finding("readiness-unproven", {{"parts", parts}})));
}

// Older releases held no blocks, whatever the default of the file's reader is today.
std::uint32_t hold_blocks_s(const SystemHistory& history) {
  return history.folder_version == judge::FolderVersion::First ? 0
                                                               : history.plan().chain.hold_blocks_s;
}

// It cuts its holds and its watch short, and has a doubt of its own for that.
bool is_survey(const SystemHistory& history) {
  return history.experiment.sequence && history.experiment.sequence->survey;
}

// A reorganisation needs a longer branch. Its proof shows that this branch confirms no payment.
// Blocks that do confirm one are weighed by weigh_holds().
std::int64_t blocks_added_by_faults(const SystemHistory& history, const MiningHold& hold) {
  std::int64_t out = 0;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.counts() && hold.from_us <= fault.sent_us && fault.sent_us <= hold.until_us)
      out += blocks_added(fault.signal, fault.parameters);
  }
  return out;
}

// When a fault confirmed the payments that were held back.
std::vector<std::int64_t> confirmations_us(const SystemHistory& history) {
  std::vector<std::int64_t> out;
  for (const judge::FaultRecord& fault : history.faults) {
    const fault::FaultKind* kind = fault::find_fault(fault.signal);
    if (fault.fired && kind != nullptr && kind->ends_hold) out.push_back(fault.sent_us);
  }
  return out;
}

void weigh_holds(const SystemHistory& history, const Payments& payments,
                 std::vector<judge::Finding>& doubts) {
  const std::vector<MiningHold>& holds = payments.chain.holds;
  std::int64_t mined = 0;
  for (const MiningHold& hold : holds)
    mined += std::abs(hold.until_height - hold.from_height - blocks_added_by_faults(history, hold));
  if (mined > 0) doubts.push_back(judge::Finding("mined-during-hold", {{"count", mined}}));
  if (is_survey(history)) return;
  const std::int64_t after_us = std::int64_t{hold_blocks_s(history)} * 1'000'000;
  const std::vector<std::int64_t> confirmed_us = confirmations_us(history);
  for (const judge::FaultRecord& fault : history.faults) {
    if (after_us == 0 || !fault.fired || !fault.ready_us || !fault.probe.empty()) continue;
    const std::int64_t due_us = *fault.ready_us + after_us - kClockSlackUs;
    // An activity may itself wait for a block, so only the time after it needs a hold.
    const fault::FaultKind* kind = fault::find_fault(fault.signal);
    const std::int64_t from_us =
        kind != nullptr && kind->is_activity ? *fault.ready_us : fault.sent_us;
    const auto covers_it = [&](const MiningHold& hold) {
      return hold.from_us <= from_us + kClockSlackUs && hold.until_us >= due_us;
    };
    const auto ends_it = [&](std::int64_t us) { return *fault.ready_us < us && us < due_us; };
    if (std::ranges::any_of(holds, covers_it) && std::ranges::none_of(confirmed_us, ends_it))
      continue;
    doubts.push_back(judge::Finding(
        "hold-missing", {{"fault", fault.fault_id}, {"hold_blocks_s", hold_blocks_s(history)}}));
    if (history.experiment.sequence) return;  // its faults share their holds
  }
}

void weigh_watch(const SystemHistory& history, const Payments& payments,
                 std::vector<judge::Finding>& doubts) {
  const auto& within_s = history.plan().payment.paid_within_s;
  std::optional<std::int64_t> recovered_us;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.fired && (fault.ready_us || judge::stays_down(fault)))
      recovered_us = std::max(recovered_us.value_or(0), fault.ready_us.value_or(fault.sent_us));
  }
  if (!within_s || !recovered_us || is_survey(history)) return;
  const std::int64_t watched_us =
      payments.end_us - *recovered_us -
      held_between(payments.chain.holds, *recovered_us, payments.end_us);
  const std::int64_t within_ms = std::int64_t{*within_s} * 1000;
  if (watched_us + kClockSlackUs >= within_ms * 1000) return;
  doubts.push_back(judge::Finding(
      "watch-too-short", {{"watched_ms", watched_us / 1000}, {"paid_within_ms", within_ms}}));
}

// With `hold_blocks_s` above 0, a hold that is missing is a doubt of weigh_holds().
void claim_holds(const SystemHistory& history, judge::Assessment& out) {
  if (out.verdict.faults_fired == 0 || !history.payments.chain.holds.empty()) return;
  if (hold_blocks_s(history) > 0) return;
  out.state(judge::Claim::waived("blocks-held", "system.chain.hold_blocks_s",
                                 judge::Finding("blocks-not-held")));
}

// The first releases did not record who sent a message. Among several parts it may be a replica.
void claim_senders(const SystemHistory& history, judge::Assessment& out) {
  const bool at_message = std::ranges::any_of(history.faults, [](const judge::FaultRecord& fault) {
    return fault.fired && fault.has_hit && !judge::hits_message(fault);
  });
  if (!at_message || history.folder_version != judge::FolderVersion::First) return;
  const judge::Finding unknown("sender-not-recorded");
  out.state(history.experiment.system->parts.size() > 1
                ? judge::Claim::open("sender-known", unknown)
                : judge::Claim::waived("sender-known", "system.parts", unknown));
}

}  // namespace

std::vector<judge::ServiceOutage> order_outages(const Payments& payments) {
  return judge::service_outages(order_waits(payments));
}

void describe_coverage(const SystemHistory& history, judge::Assessment& out) {
  const Payments& payments = history.payments;
  const PayoutPlan& plan = history.plan();
  judge::Coverage& coverage = out.verdict.coverage;
  coverage.points_observed = judge::observed_points(history);
  const std::vector<MiningHold>& holds = payments.chain.holds;
  coverage.chain = {plan.chain.mine_every_ms,
                    plan.chain.confirmations,
                    holds.size(),
                    held_between(holds, 0, payments.end_us) / 1000,
                    hold_blocks_s(history),
                    true};
  if (!plan.payment.status)
    out.state(judge::Claim::waived("open-orders-observed", "system.payment.status",
                                   judge::Finding("retries-not-observed")));
  claim_holds(history, out);
  claim_senders(history, out);
  describe_outages(history, payments, out);
}

std::vector<judge::Finding> coverage_doubts(const SystemHistory& history) {
  const Payments& payments = history.payments;
  std::vector<judge::Finding> doubts;
  if (!payments.defects.empty()) return doubts;
  doubts = judge::point_doubts(history);
  weigh_holds(history, payments, doubts);
  weigh_watch(history, payments, doubts);
  const auto accepted = first_acceptances(payments);
  for (judge::Finding& doubt : judge::return_doubts(history, accepted))
    doubts.push_back(std::move(doubt));
  return doubts;
}

}  // namespace roulette::chaos::workload::payments
