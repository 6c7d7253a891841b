// The names of a message at a tap: which of them a fault's point matches, and which may be
// recorded.
//
// Invariant: a recorded name is short and consists of words. Text that may be an id or a secret is
// only ever matched, inside the tap.
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/experiment/tap_plan.h"

namespace roulette::chaos::tap {

inline constexpr std::size_t kMaxNames = 1024;  // different ones of one message

struct MessageNames {
  std::vector<std::string> points;  // what a fault can wait for
  std::string recorded;             // with commas between them
  bool may_write = false;           // even if these are the names of reads

  void add(const std::string& name);    // matched and recorded
  void alias(const std::string& name);  // only matched
  void merge(const MessageNames& other);
};

// Appends `name` to a list with commas, unless it is there already.
void list_name(std::string& list, std::string_view name);

// Whether `written`, a name from an experiment file, means `name`. The name of an HTTP request's
// route is "VERB /path".
[[nodiscard]] bool name_matches(std::string_view written, std::string_view name);
[[nodiscard]] bool any_name_matches(std::string_view written, std::span<const std::string> names);

// Whether the answer to this JSON-RPC method may name a transaction that it has sent.
[[nodiscard]] inline bool may_send_transaction(std::string_view method) {
  return method.starts_with("send") || method.starts_with("eth_send");
}

// Whether `text` looks like an identifier that a programmer chose, rather than an id or a token.
[[nodiscard]] bool is_plain_word(std::string_view text);

// The path of a request target, without scheme, host and query.
[[nodiscard]] std::string_view path_of(std::string_view target);
// "/v1/payouts/*/approve": `*` replaces each segment that may be an id or a secret.
[[nodiscard]] std::string recorded_path(std::string_view path);
// The same for a subject of NATS: "sign.*.commit". An inbox is "_INBOX.>".
[[nodiscard]] std::string recorded_subject(std::string_view subject);

// Adds the file's own points that this message matches. `primary`: points without `of` apply.
void add_own_names(std::span<const experiment::OwnPoint> own, std::string_view payload,
                   std::int64_t bytes, bool primary, MessageNames& names);

}  // namespace roulette::chaos::tap
