// Holding a tap: see tap_holder.h.
#include "chaos/tap/tap_holder.h"

#include <algorithm>
#include <array>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include <unistd.h>

#include "chaos/tap/record_budget.h"
#include "chaos/tap/running_taps.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::tap {
namespace {

constexpr Duration kRenewal = milliseconds(400);
constexpr std::ptrdiff_t kClientsInOrder = 100;  // a line to the tap has at most 8 KiB

record::TapMessage message_of(const json& report, const std::string& tap) {
  return {tap,
          report.at("method").get<std::string>(),
          report.at("answer").get<bool>(),
          report.at("fate").get<std::string>(),
          report.at("status").get<std::int64_t>(),
          report.at("bytes").get<std::int64_t>(),
          report.at("t_us").get<std::int64_t>(),
          report.at("txid").get<std::string>(),
          "",
          report.value("transactions", std::vector<std::string>{}),
          report.value("transactions_omitted", false),
          report.value("failed", false),
          record::access_named(report.value("access", std::string())),
          report.value("operation_us", std::int64_t{0}),
          report.value("error", ""),
          report.value("errors", std::vector<std::string>{}),
          report.value("ids", std::vector<std::uint64_t>{}),
          report.value("nonce", "")};
}

}  // namespace

struct TapHolder::State {
  runtime::EventLoop& loop;
  std::string name;
  Hooks hooks;
  std::optional<Observer> observer;
  std::function<void()> on_sampling;
  std::unique_ptr<TapChannel> channel;
  std::string key;  // of the lease
  std::map<std::uint32_t, Healed> healing;
  std::optional<runtime::Timer> renewal;
  TapRoute route;
  std::set<std::string> unread;
  bool lost = false, saw_message = false, sampled = false;
  std::set<std::int64_t> outages;  // that it has confirmed

  State(runtime::EventLoop& l, std::string n, Hooks h, std::unique_ptr<TapChannel> c)
      : loop(l), name(std::move(n)), hooks(std::move(h)), channel(std::move(c)) {}

  void lose_it(const std::string& why) {
    if (std::exchange(lost, true)) return;
    renewal->cancel();
    if (hooks.on_lost) hooks.on_lost("tap " + name + ": " + why);
    fail_healing();
  }

  void fail_healing() {
    for (const auto& one : std::exchange(healing, {})) {
      loop.post([healed = one.second, problem = "the run lost control of tap " + name] {
        healed({.method = "tap", .problem = problem});
      });
    }
  }

  void on_healed(const json& report) {
    const fault::NetworkEvidence evidence{report.at("affected").get<std::int64_t>(),
                                          report.at("least_delay_us").get<std::int64_t>(), "tap",
                                          report.value("problem", "")};
    if (const auto waiting = healing.extract(report.at("fault").get<std::uint32_t>()))
      waiting.mapped()(evidence);
  }

  void order(const json& what) {
    if (!lost && !channel->send(what)) lose_it("it no longer accepts commands");
  }

  void renew() {
    order({{"do", "lease"}});
    if (!lost) renewal->arm(loop.now() + kRenewal);
  }

  static TapRoute route_in(const json& report) {
    const auto ends = report.value("route", std::array<std::string, 4>{});
    return {ends[0],
            ends[1],
            ends[2],
            ends[3],
            report.value("location", ""),
            report.value("client_cgroup", ""),
            report.value("client_ancestry", std::vector<std::string>{}),
            report.value("client_problem", "")};
  }

  void hear_observed(const std::string& what, const json& report) {
    if (what == "seen") observer->on_message(report);
    if (what == "seen-enough") observer->on_limit();
    if (what == "link") {
      observer->on_link(report.at("link").get<std::int64_t>(), route_in(report));
      order({{"do", "traced"}, {"link", report.at("link")}});
    }
  }

  void note_sampling() {
    sampled = true;
    if (on_sampling) on_sampling();
  }

  void hear(const json& report) {
    try {
      const std::string what = report.at("told").get<std::string>();
      if (what == "message" || what == "hit") saw_message = true;
      if (what == "hit") route = route_in(report);
      if (what == "silent") outages.insert(report.at("outage").get<std::int64_t>());
      if (observer) hear_observed(what, report);
      if (what == "message")
        hooks.on_message(message_of(report, name));
      else if (what == "hit")
        hooks.on_hit(report.at("point").get<std::int64_t>(), message_of(report, name));
      else if (what == "lost" || what == "replaced")
        hooks.on_loss(report.at("point").get<std::int64_t>(), message_of(report, name));
      else if (what == "healed")
        on_healed(report);
      else if (what == "unread")
        unread.insert(report.at("what").get<std::string>());
      else if (what == "interfered" && hooks.on_interference)
        hooks.on_interference("tap " + name + ": " + report.at("what").get<std::string>());
      else if (what == "status" && report.value("protocol", 1) < kTapProtocol)
        lose_it(std::string("it ") + kOutdatedTap);
      else if (what == "sampled")
        note_sampling();
      else if (what == "guarded")
        hooks.on_guarded(report.at("pid").get<pid_t>());
      else if (what == "lapsed")
        lose_it("its lease lapsed, and everything passed since");
      else if (what == "refused")
        lose_it(report.at("why").get<std::string>());
    } catch (const json::exception& error) {
      lose_it(error.what());
    }
  }
};

TapHolder::TapHolder(std::shared_ptr<State> state) : state_(std::move(state)) {}
TapHolder::~TapHolder() {
  state_->lost = true;
  state_->renewal.reset();
  state_->channel.reset();
}

Result<std::unique_ptr<TapHolder>> TapHolder::hold(runtime::EventLoop& loop,
                                                   const std::string& name,
                                                   const std::string& control, Hooks hooks) {
  Result<std::unique_ptr<TapChannel>> channel = local_tap_channel(loop, control);
  if (!channel) return channel.error();
  return hold(loop, name, std::move(channel).value(), std::move(hooks));
}

std::unique_ptr<TapHolder> TapHolder::hold(runtime::EventLoop& loop, const std::string& name,
                                           std::unique_ptr<TapChannel> channel, Hooks hooks) {
  auto state = std::make_shared<State>(loop, name, std::move(hooks), std::move(channel));
  const std::weak_ptr<State> weak = state;
  state->key = std::to_string(::getpid()) + "-" + std::to_string(loop.now().us);
  state->renewal.emplace(loop, [raw = state.get()] { raw->renew(); });
  state->channel->listen({[weak](const json& report) {
                            if (const auto alive = weak.lock()) alive->hear(report);
                          },
                          [weak](const std::string& why) {
                            if (const auto alive = weak.lock()) alive->lose_it(why);
                          }});
  state->order({{"do", "lease"}, {"key", state->key}});
  state->renewal->arm(loop.now() + kRenewal);
  state->order({{"do", "status"}});
  return std::unique_ptr<TapHolder>(new TapHolder(std::move(state)));
}

void TapHolder::renew_from_thread() const {
  state_->channel->renew_from_thread();
}

Status TapHolder::begin_fault(const fault::NetworkFault& fault) {
  if (state_->lost) return Error{ErrorKind::Refused, "the run has lost control of it"};
  Status begun = state_->channel->begin_fault({{"do", "begin-fault"},
                                               {"key", state_->key},
                                               {"fault", fault.id},
                                               {"action", static_cast<int>(fault.action)},
                                               {"length_us", fault.length.us},
                                               {"delay_us", fault.delay.us},
                                               {"jitter_us", fault.jitter.us}});
  // After a timeout it may have begun all the same.
  if (!begun && begun.error().kind != ErrorKind::Refused)
    state_->order({{"do", "end-fault"}, {"fault", fault.id}});
  return begun;
}

void TapHolder::end_fault(std::uint32_t id, Healed healed) {
  state_->healing[id] = std::move(healed);
  state_->order({{"do", "end-fault"}, {"fault", id}});
  if (state_->lost) state_->fail_healing();
}

void TapHolder::begin_outage(std::int64_t id, bool of_server,
                             const std::vector<std::string>& clients) {
  auto next = clients.begin();
  for (bool first = true; std::exchange(first, false) || next != clients.end();) {
    const auto from = std::exchange(next, next + std::min(kClientsInOrder, clients.end() - next));
    state_->order({{"do", "begin-outage"},
                   {"outage", id},
                   {"server", of_server},
                   {"clients", std::vector<std::string>(from, next)}});
  }
}

bool TapHolder::has_confirmed_outage(std::int64_t id) const {
  return state_->outages.contains(id);
}

void TapHolder::end_outage(std::int64_t id) {
  state_->order({{"do", "end-outage"}, {"outage", id}});
}

const TapRoute& TapHolder::route() const {
  return state_->route;
}

std::string TapHolder::blind_spots() const {
  const std::string tap = "tap " + state_->name;
  std::vector<std::string> reasons;
  if (!state_->unread.empty())
    reasons.push_back("passed traffic that it cannot read (" + joined(state_->unread, "; ") +
                      "): a fault can wait for it only at a raw TCP point, such as " +
                      state_->name + ".tcp.request.before");
  else if (!state_->saw_message)
    reasons.emplace_back("saw no traffic: is your program pointed at it?");
  if (state_->sampled)
    reasons.push_back("recorded only a sample of the messages after the first " +
                      std::to_string(kFreeRecords) + "; faults counted all of them");
  return reasons.empty() ? "" : tap + " " + joined(reasons, ". It also ");
}

void TapHolder::define(const std::vector<experiment::OwnPoint>& points) {
  for (const experiment::OwnPoint& point : points) {
    json contains = json::array();
    for (const std::string& bytes : point.contains)
      contains.push_back(to_hex(Bytes(bytes.begin(), bytes.end())));
    state_->order({{"do", "define"},
                   {"name", point.name},
                   {"of", point.of},
                   {"min_bytes", point.min_bytes},
                   {"max_bytes", point.max_bytes},
                   {"contains", contains}});
  }
}

void TapHolder::observe(Observer observer) {
  state_->observer = std::move(observer);
  state_->order({{"do", "observe"}});
}

void TapHolder::watch_sessions(const std::string& nonce_field, std::function<void()> on_sampling) {
  state_->on_sampling = std::move(on_sampling);
  state_->order({{"do", "watch-sessions"}, {"nonce_field", nonce_field}});
}

void TapHolder::follow(Instant requested, const std::vector<std::string>& marks) {
  state_->order({{"do", "follow"}, {"t_us", requested.us}, {"marks", marks}});
}

void TapHolder::arm(std::int64_t point, const std::string& method, bool answer,
                    std::int64_t occurrence, std::int64_t own_since_us) {
  state_->order({{"do", "arm"},
                 {"point", point},
                 {"method", method},
                 {"answer", answer},
                 {"occurrence", occurrence},
                 {"own_since_us", own_since_us}});
}
void TapHolder::renew() {
  state_->renew();
}
void TapHolder::release(std::int64_t point) {
  state_->order({{"do", "release"}, {"point", point}});
}
void TapHolder::release_to_server(std::int64_t point) {
  state_->order({{"do", "release"}, {"point", point}, {"expects_server", true}});
}
void TapHolder::release_after_kill(std::int64_t point) {
  state_->order({{"do", "release"}, {"point", point}, {"after_kill", true}});
}
void TapHolder::lose(std::int64_t point) {
  state_->order({{"do", "lose"}, {"point", point}});
}
void TapHolder::replace(std::int64_t point, record::TapError error) {
  state_->order({{"do", "replace"}, {"point", point}, {"error", record::tap_error_name(error)}});
}
void TapHolder::guard(const ProcessFacts& process) {
  state_->order({{"do", "guard"}, {"pid", process.pid}, {"start_ticks", process.start_ticks}});
}
void TapHolder::unguard(pid_t pid) {
  state_->order({{"do", "unguard"}, {"pid", pid}});
}

}  // namespace roulette::chaos::tap
