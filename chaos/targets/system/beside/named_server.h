// In the agent: the addresses of a tap's server that the file gives by name. They are followed,
// because a container can return with another address.
//
// Invariant: they are replaced only by other addresses. While the name has none, the last ones
// stay.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <mutex>
#include <string>
#include <utility>
#include <vector>

#include "chaos/tap/tap_address.h"
#include "chaos/targets/system/carry/name_view.h"
#include "chaos/targets/system/off_loop.h"

namespace roulette::chaos::targets {

class NamedServer {
 public:
  // Blocks for the first lookup, and fails if it finds no address. `to` is NAME:PORT.
  [[nodiscard]] static Result<std::unique_ptr<NamedServer>> open(runtime::EventLoop& loop,
                                                                 const std::string& pod_uid,
                                                                 const std::string& to,
                                                                 const std::string& listen);
  // Any thread.
  [[nodiscard]] std::vector<tap::SocketAddress> addresses() const;
  // `changed` is called on the loop.
  void on_change(std::function<void()> changed) { changed_ = std::move(changed); }

 private:
  NamedServer(runtime::EventLoop& loop, NameView view, const std::string& to, std::string listen);
  void look_again();
  // Whether the addresses have changed.
  bool adopt(const ResolvedName& found);

  runtime::EventLoop& loop_;
  const NameView view_;
  std::string host_, listen_;
  std::uint16_t port_ = 0;
  ResolvedName last_;
  mutable std::mutex mutex_;  // of `addresses_`
  std::vector<tap::SocketAddress> addresses_;
  std::function<void()> changed_ = [] {};
  runtime::Timer timer_;
  OffLoop off_loop_;
};

}  // namespace roulette::chaos::targets
