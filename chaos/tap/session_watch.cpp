// See session_watch.h.
#include "chaos/tap/session_watch.h"

#include <algorithm>

#include "chaos/experiment/tap_plan.h"
#include "common/base/bytes.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::tap {
namespace {

constexpr std::size_t kNonceHashDigits = 32;

// gRPC and WebSocket number their calls, and give a request and its answer the alias `call#ID`.
// Other calls are known only by their name.
std::string call_of(const MessageNames& names) {
  const auto numbered = std::ranges::find_if(
      names.points, [](const std::string& name) { return name.starts_with("call#"); });
  return numbered == names.points.end() ? names.recorded : *numbered;
}

// Calls with one name may be answered in any order, so then the answer gets no ids.
std::vector<MessageId> ids_of_request(const std::string& name, UnansweredCalls& calls) {
  const auto is_named = [&name](const auto& call) { return call.first == name; };
  const auto oldest = std::ranges::find_if(calls, is_named);
  if (oldest == calls.end()) return {};
  std::vector<MessageId> out = std::move(oldest->second);
  calls.erase(oldest);
  for (auto& call : calls) {
    if (!is_named(call)) continue;
    call.second.clear();
    out.clear();
  }
  return out;
}

}  // namespace

void SessionWatch::describe(record::TapMessage& message, MessageNames& names,
                            std::string_view payload, UnansweredCalls& calls, bool awaits_answer) {
  const std::string call = call_of(names);
  if (message.answer) message.ids = ids_of_request(call, calls);
  for (const std::string& name : names.points) add_ids_in(name, message.ids);
  add_ids_in(payload, message.ids);
  if (!message.answer && awaits_answer) {
    // A numbered call that has failed stays in the list, so the oldest call makes room.
    if (calls.size() >= kMostUnansweredCalls && call != names.recorded) calls.pop_front();
    if (calls.size() < kMostUnansweredCalls) calls.emplace_back(call, message.ids);
  }
  if (!awaits_answer) calls.clear();

  const std::string_view nonce =
      nonce_field_.empty() ? "" : json_member_text(payload, nonce_field_);
  if (!nonce.empty())
    message.nonce = to_hex(crypto::sha256(as_bytes(nonce))).substr(0, kNonceHashDigits);

  if (known_.size() >= kMostKnownIds) known_.clear();
  const std::size_t before = known_.size();
  known_.insert(message.ids.begin(), message.ids.end());
  // Any encrypted record may be the first of a session.
  if (!names.points.empty() && (known_.size() > before || names.recorded == "tls.data"))
    names.alias(experiment::kSessionPoint);
}

}  // namespace roulette::chaos::tap
