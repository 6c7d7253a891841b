// What a tap reports to a run with `observe: true`: each connection before its first bytes pass, so
// that the run can find the processes at its ends, and every name of each message.
//
// Invariants: a connection waits for the run once, and for at most kMaxTraceWaitUs. No name is
// reported that may be an id or a secret.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>

#include "chaos/tap/tap_link.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {

inline constexpr std::int64_t kMaxTraceWaitUs = 1'000'000;
inline constexpr std::size_t kMaxObservedMessages = 50'000;  // of one tap

// Its four addresses, in the order of TapRoute.
[[nodiscard]] json addresses_of(const TapLink& link);

class LinkWatch {
 public:
  // Whether bytes wait at this socket of a connection that has not been reported yet.
  [[nodiscard]] bool is_new(const TapLink& link, int socket) const;
  // Returns the line for the run. The connection waits from now on.
  [[nodiscard]] json report(const TapLink& link, std::int64_t now_us);
  void traced(std::int64_t id);
  // Nothing if the connection may be read.
  [[nodiscard]] std::optional<std::int64_t> waits_until_us(const TapLink& link,
                                                           std::int64_t now_us) const;
  void forget(const TapLink& link) { links_.erase(&link); }

  // The line for the run; null for a message that is not a point, and beyond the limit.
  [[nodiscard]] json seen(const TapLink& link, const record::TapMessage& message,
                          const MessageNames& names, std::int64_t newest_operation_us);

 private:
  struct Known {
    std::int64_t id = 0, waits_until_us = 0;
  };
  std::map<const TapLink*, Known> links_;
  std::int64_t last_id_ = 0;
  std::size_t messages_ = 0;
};

}  // namespace roulette::chaos::tap
