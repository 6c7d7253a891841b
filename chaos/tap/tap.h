// A loopback proxy between a user's program and its server. Its messages can be waited for, held
// back, lost and answered with errors.
//
// Invariants: the holder renews its lease within two seconds. Without a lease, every message passes
// and every process that was paused under it is resumed, so the end or death of a run leaves none
// cut off or paused. There is one holder at a time, and a new one takes over a lapsed lease. The
// tap listens on loopback only, and connects further only beside a remote part. It reports each
// message's time, names, status, size and transactions to its holder, never a header or any other
// payload. What it cannot read passes and is reported.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "common/base/result.h"
#include "common/base/time.h"

namespace roulette::chaos::tap {

struct SocketAddress;  // tap_address.h

inline constexpr Duration kTapLease = seconds(2);
inline constexpr std::size_t kMaxTapLinks = 4096;  // fewer if the limit of open files is low
inline constexpr std::size_t kMaxTapMemory = 256 * 1024 * 1024;
// Of the control channel. A run refuses a tap of an older version.
inline constexpr int kTapProtocol = 6;
inline constexpr std::size_t kMaxTapPoints = 64;
// As a point's occurrence: every matching message is held under a new, negative number, so that the
// holder can count over several taps.
inline constexpr std::int64_t kHolderCounts = 0;

struct TapPlace {
  std::string listen, to;                                  // "127.0.0.1:18500"
  std::string control;                                     // path of its socket, mode 0600
  std::function<void(const std::string&)> warn = nullptr;  // each limit, when it is first met
  // Beside a remote part: `to` may be any address or name, and an empty `listen` a free port.
  bool beside = false;
  std::uint32_t mark = 0;  // SO_MARK of its connections to the server
  Duration lease = kTapLease;
  // Required if `to` has a name: its addresses now. A redirected client keeps the one that it
  // chose.
  std::function<std::vector<SocketAddress>()> named_servers = nullptr;
};

class Tap {
 public:
  // Usage for addresses that are not on loopback; Preflight where one is taken.
  [[nodiscard]] static Result<std::unique_ptr<Tap>> open(const TapPlace& place);
  // The same usage errors, without opening anything.
  [[nodiscard]] static Status check(const std::string& listen, const std::string& to);
  [[nodiscard]] static Status check_beside(const std::string& listen, const std::string& to);
  ~Tap();
  Tap(const Tap&) = delete;
  Tap& operator=(const Tap&) = delete;

  // Where it listens.
  [[nodiscard]] std::vector<std::string> addresses() const;
  // Until its holder says stop, or `stop_fd` is readable (-1: none).
  void run(int stop_fd);

 private:
  struct State;
  explicit Tap(std::unique_ptr<State> state);
  std::unique_ptr<State> state_;
};

}  // namespace roulette::chaos::tap
