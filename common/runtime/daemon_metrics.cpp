// See daemon_metrics.h. Labels stay as alerts know them, also where daemons chose different ones.
#include "common/runtime/daemon_metrics.h"

namespace roulette::runtime {

std::string DaemonMetrics::full_name(const char* name) const {
  return std::string("roulette_") + role_name(role_) + "_" + name;
}

void DaemonMetrics::message(const char* name) {
  for (const auto& [known, counter] : messages_) {
    if (known == name) return counter->increment();
  }
  Counter& counter = registry_.counter(full_name("messages_total"), "Messages received, by name",
                                       {{"message", name}});
  messages_.emplace_back(name, &counter);
  counter.increment();
}

void DaemonMetrics::dropped(const std::string& why) {
  const char* label = role_ == Role::Ledger ? "why" : "reason";
  registry_.counter(full_name("dropped_total"), "Messages and greetings rejected", {{label, why}})
      .increment();
}

void DaemonMetrics::misrouted() {
  dropped(role_ == Role::Signer ? "not_for_signers" : "wrong_role");
}

void DaemonMetrics::set(const char* name, const char* help, double value) {
  registry_.gauge(name, help).set(value);
}

void DaemonMetrics::count(const char* name, const char* help, std::uint64_t total,
                          const Labels& labels) {
  registry_.counter(name, help, labels).follow(static_cast<double>(total));
}

}  // namespace roulette::runtime
