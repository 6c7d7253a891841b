// See hand_overs.h.
#include "chaos/explore/observe/hand_overs.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

namespace roulette::chaos::explore {
namespace {

using Exchanges = std::vector<ObservedExchange>;
using SenderNames = std::vector<std::string>;

void mark_hand_over(const ObservedExchange& call) {
  if (call.is_effect()) return;
  for (Step* step : {&call.first(), &call.last()}) {
    step->hand_over = true;
    step->incidental = false;
  }
}

// The nearest write of the effect's sender in one direction. That may only be a log entry, or have
// an id that the service made up, so the nearest one that is known to be the operation's counts
// too.
void add_writes_next_to(const Exchanges& calls, std::size_t effect, bool later,
                        std::vector<std::size_t>& out) {
  bool has_nearest = false;
  for (std::size_t i = effect; later ? ++i < calls.size() : i-- > 0;) {
    const ObservedExchange& call = calls[i];
    if (!call.is_write() || call.first().client || !share_sender(call, calls[effect])) continue;
    if (call.is_effect()) return;
    if (!std::exchange(has_nearest, true) || call.carries()) out.push_back(i);
    if (call.carries() || !is_message(call.first())) return;
  }
}

// The last write of the part that gets the request, before it responds.
void add_acceptance(const Exchanges& calls, std::uint32_t accepted_ms,
                    std::vector<std::size_t>& out) {
  const auto is_of_part = [](const ObservedExchange& call) { return !call.first().client; };
  const auto first = std::ranges::find_if(calls, is_of_part);
  for (std::size_t i = calls.size(); i-- > 0;) {
    const ObservedExchange& call = calls[i];
    if (is_of_part(call) && call.is_write() && call.first().at_ms <= accepted_ms &&
        call.first().senders == first->first().senders)
      return out.push_back(i);
  }
}

// A part learns of the operation, or first passes it to a system.
void mark_first_contacts(const Exchanges& calls) {
  std::set<SenderNames> informed;
  std::set<std::pair<SenderNames, std::string>> written;
  for (const ObservedExchange& call : calls) {
    const Step& step = call.first();
    if (step.client) mark_hand_over(call);
    if (!call.carries()) continue;
    const bool learns =
        informed.insert(step.senders).second && (call.before == nullptr || !call.before->carries);
    if (learns || (call.is_write() && written.emplace(step.senders, step.via).second))
      mark_hand_over(call);
  }
}

// A write after which its sender turns to another system, or has finished. No transaction covers
// both, as with a job that is queued before its id is stored.
void mark_turns(const Exchanges& calls) {
  std::map<SenderNames, std::vector<const ObservedExchange*>> writes;
  for (const ObservedExchange& call : calls) {
    if (call.is_write() && (call.carries() || !call.first().incidental))
      writes[call.first().senders].push_back(&call);
  }
  for (const auto& [senders, own] : writes) {
    std::set<std::string> names;
    for (std::size_t i = 0; i < own.size(); ++i) {
      const Step& step = own[i]->first();
      const bool turns = i + 1 == own.size() || own[i + 1]->first().via != step.via;
      if (turns && names.insert(call_name(step)).second) mark_hand_over(*own[i]);
    }
  }
}

}  // namespace

std::vector<ObservedExchange> exchanges_of(const std::vector<Step*>& steps) {
  Exchanges out;
  std::map<std::pair<SenderNames, std::string>, std::size_t> unanswered;  // by senders and name
  std::map<SenderNames, std::size_t> newest;
  for (Step* step : steps) {
    if (!is_wait(*step)) {
      unanswered[{step->senders, call_name(*step)}] = newest[step->senders] = out.size();
      out.push_back({step});
      continue;
    }
    // An answer can have another name than its request.
    const auto named = unanswered.extract({step->senders, call_name(*step)});
    const auto previous = newest.find(step->senders);
    ObservedExchange* call = !named.empty()             ? &out[named.mapped()]
                             : previous != newest.end() ? &out[previous->second]
                                                        : nullptr;
    const bool fits = call != nullptr && call->after == nullptr && call->before->via == step->via;
    if (fits && (!named.empty() || is_message(*step)))
      call->after = step;
    else
      out.push_back({nullptr, step});
  }
  std::size_t effects = 0;
  for (ObservedExchange& call : out) {
    call.effects = effects;
    if (call.is_effect()) ++effects;
  }
  return out;
}

std::vector<std::size_t> mark_hand_overs(const Exchanges& calls, std::uint32_t accepted_ms) {
  std::vector<std::size_t> decisive;
  add_acceptance(calls, accepted_ms, decisive);
  for (std::size_t i = 0; i < calls.size(); ++i) {
    if (!calls[i].is_effect()) continue;
    add_writes_next_to(calls, i, false, decisive);
    add_writes_next_to(calls, i, true, decisive);
  }
  for (const std::size_t i : decisive) mark_hand_over(calls[i]);
  mark_first_contacts(calls);
  mark_turns(calls);
  return decisive;
}

bool share_sender(const ObservedExchange& one, const ObservedExchange& other) {
  const SenderNames& senders = one.first().senders;
  const SenderNames& others = other.first().senders;
  return senders == others || std::ranges::find_first_of(senders, others) != senders.end();
}

}  // namespace roulette::chaos::explore
