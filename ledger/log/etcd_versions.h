// Asks one etcd member for its version, and warns once if that version can serve stale reads.
//
// Invariant: nothing waits for the answer. A member that does not answer is asked again every few
// seconds, so one that starts after the ledger is checked, too.
#pragma once

#include <functional>
#include <memory>
#include <string>

#include "common/etcd/client.h"
#include "common/runtime/event_loop.h"

namespace roulette::ledger {

class VersionCheck {
 public:
  using Warn = std::function<void(const std::string&)>;

  // `member` must outlive this. `url` names it in the warning.
  VersionCheck(runtime::EventLoop& loop, etcd_api::Client& member, std::string url, Warn warn);

 private:
  void ask();

  runtime::EventLoop& loop_;
  etcd_api::Client& member_;
  std::string url_;
  Warn warn_;
  runtime::Timer next_;
  std::shared_ptr<bool> alive_ = std::make_shared<bool>(true);  // callbacks hold it weakly
};

}  // namespace roulette::ledger
