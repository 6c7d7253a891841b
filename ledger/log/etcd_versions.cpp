// See etcd_versions.h.
#include "ledger/log/etcd_versions.h"

#include <utility>

#include "common/etcd/version.h"

namespace roulette::ledger {
namespace {

constexpr Duration kVersionDeadline = seconds(5);
constexpr Duration kVersionRetry = seconds(5);

}  // namespace

VersionCheck::VersionCheck(runtime::EventLoop& loop, etcd_api::Client& member, std::string url,
                           Warn warn)
    : loop_(loop),
      member_(member),
      url_(std::move(url)),
      warn_(std::move(warn)),
      next_(loop, [this] { ask(); }) {
  next_.arm(loop_.now());
}

void VersionCheck::ask() {
  const auto heard = [this, alive = std::weak_ptr(alive_)](const Result<std::string>& version) {
    if (alive.expired()) return;
    if (!version) return next_.arm(loop_.now() + kVersionRetry);
    if (const auto warning = etcd_api::version_warning(*version))
      warn_("etcd " + url_ + ": " + *warning);
  };
  member_.ask_version(kVersionDeadline, heard);
}

}  // namespace roulette::ledger
