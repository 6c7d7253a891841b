// Faults of tokens: see token_faults.h.
#include "chaos/cluster/judge/token_faults.h"

#include <algorithm>

#include "chaos/judge/time_search.h"
#include "common/base/result.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::int64_t kSlackUs = kTokenHangSlack.us;
// A patience begins before the module writes its line, by what the token's thread takes to begin.
constexpr std::int64_t kLeadUs = 250'000;

std::int64_t patience_us(const History& history) {
  return std::int64_t{history.plan().token_timeout_ms} * 1000;
}

bool hangs(const judge::FaultRecord& fault) {
  const TokenFault* kind = token_fault(fault.signal);
  return kind != nullptr && kind->times_out;
}

// The fault, as long as it can have lasted: the tool restores the token after `token_back_us`, and
// then logs `token_back`.
judge::FaultRecord until_logged_return(const History& history, judge::FaultRecord fault) {
  const auto later =
      judge::events_between(history.events.moments, *fault.token_back_us, judge::kForever);
  const auto logged = std::ranges::find_if(later, [&](const judge::FaultMoment& e) {
    return e.fault_id == fault.fault_id && e.name == fault.victim && e.moment == "token_back";
  });
  if (logged != later.end()) fault.token_back_us = logged->t_us;
  return fault;
}

}  // namespace

std::vector<const TokenAnswer*> calls_met(const History& history, const judge::FaultRecord& fault) {
  std::vector<const TokenAnswer*> out;
  const TokenFault* known = token_fault(fault.signal);
  const auto record = history.tokens.find(fault.victim);
  if (!known || !fault.token_back_us || record == history.tokens.end()) return out;
  for (const TokenAnswer& answer : record->second) {
    if (answer.answer == known->answer && answer.t_us >= fault.sent_us &&
        answer.t_us <= *fault.token_back_us)
      out.push_back(&answer);
  }
  return out;
}

bool ended_by_token(const History& history, const judge::Exited& exited) {
  if (exited.code != exit_code(ErrorKind::Preflight) || exited.signal != 0) return false;
  return std::ranges::any_of(history.faults, [&](const judge::FaultRecord& recorded) {
    if (!hangs(recorded) || recorded.victim != exited.name || !recorded.token_back_us) return false;
    const judge::FaultRecord fault = until_logged_return(history, recorded);
    if (exited.t_us > *fault.token_back_us + kSlackUs) return false;
    return std::ranges::any_of(calls_met(history, fault), [&](const TokenAnswer* call) {
      const std::int64_t least =
          call->t_us + std::max<std::int64_t>(0, patience_us(history) - kLeadUs);
      return exited.t_us >= least && *fault.token_back_us >= least;
    });
  });
}

bool outlived_its_token(const History& history, const judge::FaultRecord& fault) {
  if (!hangs(fault)) return false;
  const auto calls = calls_met(history, fault);
  if (calls.empty()) return false;
  const std::int64_t met = calls.front()->t_us;
  if (*fault.token_back_us - met < patience_us(history) + kSlackUs) return false;
  const auto& exits = history.events.exited;
  return std::none_of(exits.begin(), exits.end(), [&](const judge::Exited& e) {
    return e.name == fault.victim && e.t_us >= met && e.t_us <= *fault.token_back_us + kSlackUs;
  });
}

}  // namespace roulette::chaos::cluster
