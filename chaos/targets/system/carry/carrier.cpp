// See carrier.h.
#include "chaos/targets/system/carry/carrier.h"

#include <algorithm>
#include <array>
#include <atomic>
#include <mutex>
#include <optional>
#include <utility>

#include "chaos/base/request/web_address.h"
#include "chaos/tap/tap_address.h"
#include "chaos/tap/tap_sockets.h"
#include "chaos/targets/system/carry/carried_dials.h"
#include "common/base/bytes.h"
#include "common/base/json_text.h"
#include "common/runtime/clock.h"
#include "common/runtime/process.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kViaInterval = milliseconds(200);
constexpr Duration kCarrierStartLimit = seconds(10);
constexpr Duration kCarrierPingInterval = milliseconds(50);
constexpr Duration kShortestAgentStall = milliseconds(75);  // beyond its shortest round trip

// When the agent was late. A ping takes the same way as the data, and one is under way at a time.
class AgentStalls {
 public:
  [[nodiscard]] bool is_ping_due(Instant now) {
    const std::lock_guard lock(mutex_);
    if (sent_ || now - answered_ < kCarrierPingInterval) return false;
    sent_ = now;
    if (!shortest_) answered_ = now;
    return true;
  }

  void on_pong(Instant now) {
    const std::lock_guard lock(mutex_);
    if (!sent_) return;
    note(now);
    shortest_ = std::min(shortest_.value_or(now - *sent_), now - *sent_);
    sent_.reset();
    answered_ = now;
  }

  [[nodiscard]] std::vector<record::OwnDelay> take(Instant now) {
    const std::lock_guard lock(mutex_);
    note(now);
    return log_.take();
  }

 private:
  // It may have begun right after the last answer.
  void note(Instant now) {
    if (!sent_ || now - *sent_ < shortest_.value_or(Duration{}) + kShortestAgentStall) return;
    log_.add(record::OwnDelay::kAgent, std::exchange(answered_, now), now);
  }

  std::mutex mutex_;
  std::optional<Instant> sent_;
  Instant answered_;
  std::optional<Duration> shortest_;
  record::OwnDelayLog log_;
};

class AgentCarrier final : public Carrier {
 public:
  AgentCarrier(runtime::EventLoop& loop, Locations locations, runtime::Descriptor listener,
               const CarriedRoute& route)
      : loop_(loop),
        locations_(std::move(locations)),
        timer_(loop, [this] { follow_locations(); }),
        relay_([this](const json& message) { tell("stream", message); }),
        names_(resolve_at, [this] { relay_.post([] {}); }),
        dials_(relay_, names_,
               {[this](const char* what, const json& arguments) { return tell(what, arguments); },
                [this](const std::string& why) { note_failure(why); }},
               std::move(listener), route.password),
        in_use_(route) {
    follow_locations();
    relay_.start([this] { turn(); });
  }
  ~AgentCarrier() override {
    if (agent::Link* const used = link_) used->listen_on_thread(kCarryService, nullptr);
    relay_.stop();
    names_.stop();
  }
  AgentCarrier(const AgentCarrier&) = delete;
  AgentCarrier& operator=(const AgentCarrier&) = delete;

  Status check(const std::vector<std::string>& hosts) override {
    const Instant until = loop_.now() + kCarrierStartLimit;
    follow_locations();
    std::string problem;
    while (!(problem = obstacle(hosts)).empty() && loop_.now() < until)
      static_cast<void>(loop_.run_until([] { return false; }, kCarrierPingInterval));
    if (!problem.empty()) return Error{ErrorKind::Preflight, "via: " + problem};
    checked_ = true;
    return {};
  }

  const agent::Link* link() const override { return link_; }
  std::vector<record::OwnDelay> take_stalls() override { return stalls_.take(loop_.now()); }

  Status health() const override {
    const std::lock_guard lock(mutex_);
    if (failure_.empty()) return {};
    return Error{ErrorKind::Network, "a connection of the run could not be carried: " + failure_};
  }

 private:
  // ---- on the loop ----
  void follow_locations() {
    timer_.arm(loop_.now() + kViaInterval);
    std::vector<Location> now = locations_();
    std::erase_if(now, [](const Location& one) { return one.agent == nullptr; });
    const auto safe = std::ranges::find(now, false, &Location::may_lose_node);
    has_agents_ = !now.empty();
    if (link_ == nullptr && safe != now.end()) {
      safe->agent->listen_on_thread(kCarryService, [this](const json& event) {
        relay_.post([this, event] { hear(event); });
      });
      link_ = safe->agent;
    }
    names_.look_from(std::move(now));
  }

  std::string obstacle(const std::vector<std::string>& hosts) {
    if (link_ == nullptr)
      return has_agents_ ? "all of its pods run on nodes that `lose-node` may cut off: add a part "
                           "that runs elsewhere"
                         : "none of its parts runs where there is an agent";
    for (const std::string& host : hosts) {
      const NameBook::Entry known = names_.find(host, loop_.now().us - kViaInterval.us);
      if (known.addresses.empty())
        return known.problem.empty() ? host + " was not resolved in time" : known.problem;
    }
    return "";
  }

  // ---- on the relay's thread ----
  bool tell(const char* operation, const json& arguments) {
    agent::Link* const used = link_;
    if (used == nullptr || used->is_lost()) return false;
    used->call(kCarryService, operation, arguments, nullptr);
    return true;
  }

  void hear(const json& event) {
    if (event.contains("pong")) return stalls_.on_pong(Instant{runtime::monotonic_us()});
    if (!event.contains("error")) return relay_.hear(event);
    dials_.on_connected(static_cast<Relay::Id>(unsigned_member(event, "stream")),
                        static_cast<int>(unsigned_member(event, "error")));
  }

  // The ping to a lost agent is never answered, so its stall lasts to the end of the run.
  void turn() {
    const agent::Link* const used = link_;
    if (used != nullptr && stalls_.is_ping_due(Instant{runtime::monotonic_us()}))
      tell("ping", json::object());
    if (used != nullptr && used->is_lost() && !std::exchange(was_lost_, true)) {
      note_failure("the agent on " + used->name() + " was lost");
      dials_.fail_all();
      relay_.reset_all();
    }
    dials_.turn();
  }

  void note_failure(const std::string& why) {
    const std::lock_guard lock(mutex_);
    if (checked_ && failure_.empty()) failure_ = why;
  }

  runtime::EventLoop& loop_;
  Locations locations_;
  runtime::Timer timer_;
  bool has_agents_ = false, was_lost_ = false;
  std::atomic<agent::Link*> link_ = nullptr;
  std::atomic<bool> checked_ = false;
  mutable std::mutex mutex_;  // of `failure_`
  std::string failure_;
  AgentStalls stalls_;
  Relay relay_;
  NameBook names_;
  CarriedDials dials_;
  CarriedRoute::InUse in_use_;
};

}  // namespace

Result<std::unique_ptr<Carrier>> Carrier::open(runtime::EventLoop& loop, Locations locations) {
  const std::optional<tap::SocketAddress> any_port = tap::ip_address("127.0.0.1", 0);
  ROULETTE_ASSERT(any_port.has_value());
  auto listeners = tap::listen_on_all({*any_port});
  if (!listeners) return listeners.error().with_context("via");
  runtime::Descriptor listener = std::move(std::move(listeners).value().front());
  std::array<std::uint8_t, 16> password{};
  runtime::KernelEntropy().fill(password);
  const std::string address = tap::local_address(listener.get());
  const CarriedRoute route{AddressParts(address).port.value_or(0), to_hex(password)};
  return std::unique_ptr<Carrier>(
      std::make_unique<AgentCarrier>(loop, std::move(locations), std::move(listener), route));
}

}  // namespace roulette::chaos::targets
