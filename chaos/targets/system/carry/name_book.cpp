// See name_book.h.
#include "chaos/targets/system/carry/name_book.h"

#include <algorithm>
#include <chrono>
#include <limits>
#include <utility>

#include "chaos/targets/system/carry/limits.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "chaos/targets/system/network/network_side.h"
#include "common/base/strings.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets {
namespace {

constexpr std::chrono::milliseconds kShortestLookupPause{20}, kLongestLookupPause{1000};
constexpr std::int64_t kAlwaysCurrent = std::numeric_limits<std::int64_t>::max();

NameBook::Entry routed_entry(const std::string& host, const std::vector<std::string>& addresses) {
  NameBook::Entry out{.addresses = addresses, .was_answered = true};
  std::erase_if(out.addresses, std::not_fn(is_routed_address));
  if (out.addresses.empty())
    out.problem = host + " is " + joined(addresses, ", ") +
                  ", and an agent connects to no loopback, link-local or multicast address";
  return out;
}

}  // namespace

NameBook::NameBook(Resolve resolve, std::function<void()> changed)
    : resolve_(std::move(resolve)), changed_(std::move(changed)) {}

void NameBook::stop() {
  std::unique_lock lock(mutex_);
  stopping_ = true;
  lock.unlock();
  wanted_.notify_all();
  for (auto& [host, name] : names_) {
    if (name.thread.joinable()) name.thread.join();
  }
}

void NameBook::look_from(std::vector<Location> locations) {
  const std::lock_guard lock(mutex_);
  locations_ = std::move(locations);
}

NameBook::Entry NameBook::find(const std::string& host, std::int64_t since_us) {
  if (const std::string address = canonical_ip(host); !address.empty()) {
    Entry out = routed_entry("the address", {address});
    out.asked_us = kAlwaysCurrent;
    return out;
  }
  const std::lock_guard lock(mutex_);
  if (stopping_ || (!names_.contains(host) && names_.size() >= kMostCarriedNames))
    return {.problem = "a run resolves at most " + counted(kMostCarriedNames, "name"),
            .asked_us = kAlwaysCurrent};
  Name& name = names_[host];
  if (!name.thread.joinable())
    name.thread = std::thread([this, host, &name] { keep_current(host, name); });
  if (since_us > name.wanted_us) {
    name.wanted_us = since_us;
    wanted_.notify_all();
  }
  return name.entry;
}

void NameBook::keep_current(const std::string& host, Name& name) {
  std::unique_lock lock(mutex_);
  while (!stopping_) {
    look_up(host, name, lock);
    changed_();
    wanted_.wait_for(lock, kShortestLookupPause, [this] { return stopping_; });
    wanted_.wait_for(lock, kLongestLookupPause,
                     [&] { return stopping_ || name.wanted_us > name.entry.asked_us; });
  }
}

// Parts on different networks know different names, so one that knows it is enough.
void NameBook::look_up(const std::string& host, Name& name, std::unique_lock<std::mutex>& lock) {
  const std::int64_t began_us = runtime::monotonic_us();
  std::vector<Location> locations = locations_;
  std::ranges::stable_partition(locations,
                                [&](const Location& one) { return one.name == name.answered_at; });
  std::string failure = locations.empty() ? "no part of `via` runs" : "";
  Entry next = name.entry;
  bool is_found = false;
  for (std::size_t i = 0; i < locations.size() && !is_found && !stopping_; ++i) {
    lock.unlock();
    const Result<ResolvedName> found = resolve_(locations[i], host, name.full_name);
    lock.lock();
    if (!found) failure = found.error().message;
    next.was_answered = next.was_answered || found.ok();
    is_found = found && !found->addresses.empty();
    if (!is_found) continue;
    next = routed_entry(host, found->addresses);
    if (!found->full_name.empty()) name.full_name = found->full_name;
    name.answered_at = locations[i].name;
  }
  if (!is_found && failure.empty()) next.addresses.clear();
  const bool is_stack = !locations.empty() && locations.front().names;
  const char* unknown =
      is_stack ? " is not a running service of the stack" : " has no address in the parts of `via`";
  if (!is_found && next.addresses.empty())
    next.problem = failure.empty() ? host + unknown : failure;
  next.asked_us = began_us;
  name.entry = std::move(next);
}

}  // namespace roulette::chaos::targets
