// See broadcasts.h.
#include "chaos/workload/payments/explore/broadcasts.h"

#include <algorithm>
#include <functional>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "chaos/workload/payments/payment_plan.h"

namespace roulette::chaos::workload::payments {
namespace {

using explore::Pass;
using explore::Period;
using explore::StepKind;

// Marks a message and the other half of its call.
void mark_call(std::span<Pass> passes, std::size_t index) {
  Pass& pass = passes[index];
  pass.irreversible = true;
  if (pass.is_call()) return;
  const bool forward = pass.kind == StepKind::Request;
  for (std::size_t i = index; forward ? ++i < passes.size() : i-- > 0;) {
    Pass& other = passes[i];
    if (other.is_call() || other.via != pass.via || other.link != pass.link) continue;
    if (other.kind != pass.kind) other.irreversible = true;
    return;
  }
}

bool mark_seen_broadcasts(std::span<Pass> passes, std::set<std::string>& txids) {
  bool found = false;
  for (std::size_t i = 0; i < passes.size(); ++i) {
    const bool is_new = !passes[i].txid.empty() && txids.insert(passes[i].txid).second;
    if (!passes[i].broadcasts && !is_new) continue;
    mark_call(passes, i);
    found = true;
  }
  return found;
}

bool goes_to_node(const Pass& pass, const experiment::SystemPlan& plan) {
  const std::string node = experiment::address_of_url(payout_plan(plan).chain.rpc);
  if (pass.is_call()) return node.ends_with(":" + std::to_string(pass.port));
  const auto tap = std::ranges::find(plan.taps, pass.via, &experiment::TapPlan::name);
  return tap != plan.taps.end() && experiment::same_address(tap->to, node);
}

// The calls that began while the transaction appeared, and the last one before that.
void mark_calls_before_mempool(std::span<Pass> passes, const Period& period,
                               const experiment::SystemPlan& plan) {
  std::vector<std::size_t> calls;
  for (std::size_t i = 0; i < passes.size() && passes[i].at_us < period.seen_us; ++i) {
    const Pass& pass = passes[i];
    const bool asks = pass.kind == StepKind::Request || (pass.call == "send" && !pass.serves);
    if (asks && !pass.point.empty() && !pass.continues && !pass.in_status) calls.push_back(i);
  }
  const auto is_for_node = [&](std::size_t i) { return goes_to_node(passes[i], plan); };
  const auto is_early = [&](std::size_t i) { return passes[i].at_us < period.absent_us; };
  const auto early = std::ranges::count_if(calls, is_early);
  calls.erase(calls.begin(), calls.begin() + std::max<std::ptrdiff_t>(early - 1, 0));
  if (std::ranges::any_of(calls, is_for_node)) std::erase_if(calls, std::not_fn(is_for_node));
  for (const std::size_t i : calls) mark_call(passes, i);
}

}  // namespace

void mark_broadcasts(explore::Recording& recording, const experiment::SystemPlan& plan) {
  std::set<std::string> txids;
  for (const Period& period : recording.periods) {
    if (period.idle) continue;
    const std::span<Pass> passes = recording.passes_of(period);
    if (!mark_seen_broadcasts(passes, txids)) mark_calls_before_mempool(passes, period, plan);
  }
}

}  // namespace roulette::chaos::workload::payments
