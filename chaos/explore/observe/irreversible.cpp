// See irreversible.h.
#include "chaos/explore/observe/irreversible.h"

#include <algorithm>
#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "chaos/experiment/system_plan.h"

namespace roulette::chaos::explore {
namespace {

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
  const std::string node = experiment::address_of_url(plan.chain.rpc);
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

// The last message of each sender on each way before the client has its signature. One of them has
// the signature, and others have the shares of it.
void mark_last_messages(std::span<Pass> passes, const Period& period) {
  std::map<std::tuple<std::string, StepKind, std::string, bool>, Pass*> last;
  for (Pass& pass : passes) {
    const bool is_message = !pass.is_call() || pass.call == "send";
    const bool is_request = pass.client && pass.kind == StepKind::Request;
    if (is_message && !is_request && !pass.point.empty() && !pass.continues &&
        pass.at_us <= period.answered_us)
      last[{pass.via, pass.kind, pass.sender, pass.client}] = &pass;
  }
  for (const auto& [way, pass] : last) pass->irreversible = true;
}

}  // namespace

void mark_irreversible(Recording& recording, const experiment::SystemPlan& plan) {
  std::set<std::string> txids;
  for (const Period& period : recording.periods) {
    if (period.idle) continue;
    const auto passes =
        std::span(recording.passes).subspan(period.begin, period.end - period.begin);
    if (plan.signing)
      mark_last_messages(passes, period);
    else if (!mark_seen_broadcasts(passes, txids))
      mark_calls_before_mempool(passes, period, plan);
  }
}

}  // namespace roulette::chaos::explore
