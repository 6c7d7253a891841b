// Holding a tap: see tap_holder.h.
#include "chaos/tap/tap_holder.h"

#include <array>
#include <cerrno>
#include <optional>
#include <set>
#include <utility>

#include <sys/socket.h>

#include <nlohmann/json.hpp>

#include "chaos/tap/record_budget.h"
#include "chaos/tap/standing_taps.h"
#include "common/base/bytes.h"
#include "common/base/strings.h"

namespace roulette::system {
namespace {

using nlohmann::json;

constexpr Duration kRenewal = milliseconds(400);
constexpr std::size_t kMaxToldBytes = 2 * 1024 * 1024;  // of one line, with its transactions

TapMessage message_of(const json& told, const std::string& tap) {
  return {tap,
          told.at("method").get<std::string>(),
          told.at("answer").get<bool>(),
          told.at("fate").get<std::string>(),
          told.at("status").get<std::int64_t>(),
          told.at("bytes").get<std::int64_t>(),
          told.at("t_us").get<std::int64_t>(),
          told.at("txid").get<std::string>(),
          "",
          told.value("transactions", std::vector<std::string>{}),
          told.value("transactions_omitted", false),
          told.value("failed", false)};
}

}  // namespace

struct TapHolder::State : std::enable_shared_from_this<TapHolder::State> {
  runtime::EventLoop& loop;
  std::string name;
  Hooks hooks;
  std::optional<Observer> observer;
  runtime::Descriptor socket;
  std::string in;
  std::optional<runtime::ReadWatch> watch;
  std::optional<runtime::Timer> renewal;
  TapRoute route;
  std::set<std::string> unread;
  bool lost = false, saw_message = false, outdated = false, sampled = false;
  bool observes = false;  // the tap can

  State(runtime::EventLoop& l, std::string n, Hooks h, runtime::Descriptor s)
      : loop(l), name(std::move(n)), hooks(std::move(h)), socket(std::move(s)) {}

  void lose_it(const std::string& why) {
    if (std::exchange(lost, true)) return;
    renewal->cancel();
    if (hooks.on_lost) hooks.on_lost("tap " + name + ": " + why);
  }

  void order(const json& what) {
    const std::string line = what.dump() + "\n";
    if (!lost && ::send(socket.get(), line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT) !=
                     static_cast<ssize_t>(line.size()))
      lose_it("it no longer accepts commands");
  }

  void renew() {
    order({{"do", "lease"}});
    if (!lost) renewal->arm(loop.now() + kRenewal);
  }

  void on_readable() {
    const auto alive = shared_from_this();
    std::array<char, 64 * 1024> buffer{};
    const ssize_t got = ::recv(socket.get(), buffer.data(), buffer.size(), MSG_DONTWAIT);
    if (got < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (got <= 0) {
      watch.reset();
      return lose_it("its process has ended");
    }
    in.append(buffer.data(), static_cast<std::size_t>(got));
    std::size_t from = 0;
    for (std::size_t end; (end = in.find('\n', from)) != std::string::npos; from = end + 1)
      hear(in.substr(from, end - from));
    in.erase(0, from);
    if (in.size() > kMaxToldBytes) lose_it("it sent a control message that is too long");
  }

  static TapRoute route_in(const json& told) {
    const auto ends = told.value("route", std::array<std::string, 4>{});
    return {ends[0], ends[1], ends[2], ends[3]};
  }

  void hear_observed(const std::string& what, const json& told) {
    if (what == "seen") observer->on_message(told);
    if (what == "seen-enough") observer->on_limit();
    if (what == "link") {
      observer->on_link(told.at("link").get<std::int64_t>(), route_in(told));
      order({{"do", "traced"}, {"link", told.at("link")}});
    }
    if (what == "refused" && !observes)
      lose_it(
          "it was started by an older version, which cannot record for `observe`: stop it with "
          "`roulette tap stop` and start it again");
  }

  void hear(const std::string& line) {
    try {
      const json told = json::parse(line);
      const std::string what = told.at("told").get<std::string>();
      if (what == "message" || what == "hit") saw_message = true;
      if (what == "hit") route = route_in(told);
      if (what == "status") observes = told.value("observes", false);
      if (observer) hear_observed(what, told);
      if (what == "message")
        hooks.on_message(message_of(told, name));
      else if (what == "hit")
        hooks.on_hit(told.at("point").get<std::int64_t>(), message_of(told, name));
      else if (what == "lost")
        hooks.on_loss(told.at("point").get<std::int64_t>(), message_of(told, name));
      else if (what == "unread")
        unread.insert(told.at("what").get<std::string>());
      else if (what == "interfered" && hooks.on_interference)
        hooks.on_interference("tap " + name + ": " + told.at("what").get<std::string>());
      else if (what == "status" && told.value("protocol", 1) < kTapProtocol)
        outdated = true;
      else if (what == "sampled")
        sampled = true;
      else if (what == "guarded")
        hooks.on_guarded(told.at("pid").get<pid_t>());
      else if (what == "lapsed")
        lose_it("its lease lapsed, and everything passed since");
      else if (what == "refused")
        lose_it(outdated ? std::string("it ") + kOutdatedTap : told.at("why").get<std::string>());
    } catch (const json::exception& error) {
      lose_it(error.what());
    }
  }
};

TapHolder::TapHolder(std::shared_ptr<State> state) : state_(std::move(state)) {}
TapHolder::~TapHolder() {
  state_->lost = true;
  state_->renewal.reset();
  state_->watch.reset();
  ::shutdown(state_->socket.get(), SHUT_RDWR);
}

Result<std::unique_ptr<TapHolder>> TapHolder::hold(runtime::EventLoop& loop,
                                                   const std::string& name,
                                                   const std::string& control, Hooks hooks) {
  Result<runtime::Descriptor> socket = connect_tap(control);
  if (!socket) return socket.error();
  auto state = std::make_shared<State>(loop, name, std::move(hooks), std::move(socket).value());
  State* const raw = state.get();
  state->renewal.emplace(loop, [raw] { raw->renew(); });
  state->watch.emplace(loop, raw->socket.get(), [raw] { raw->on_readable(); });
  state->renew();
  state->order({{"do", "status"}});
  return std::unique_ptr<TapHolder>(new TapHolder(std::move(state)));
}

// One short send on a Unix socket is never interleaved with another.
void TapHolder::renew_from_thread() const {
  const std::string line = json{{"do", "lease"}}.dump() + "\n";
  static_cast<void>(
      ::send(state_->socket.get(), line.data(), line.size(), MSG_NOSIGNAL | MSG_DONTWAIT));
}

const TapRoute& TapHolder::route() const {
  return state_->route;
}

std::string TapHolder::blind_spots() const {
  const std::string tap = "tap " + state_->name;
  if (state_->outdated) return tap + " " + kOutdatedTap;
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

void TapHolder::define(const std::vector<chaos::OwnPoint>& points) {
  for (const chaos::OwnPoint& point : points) {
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

void TapHolder::arm(std::int64_t point, const std::string& method, bool answer,
                    std::int64_t occurrence) {
  state_->order({{"do", "arm"},
                 {"point", point},
                 {"method", method},
                 {"answer", answer},
                 {"occurrence", occurrence}});
}
void TapHolder::renew() {
  state_->renew();
}
void TapHolder::release(std::int64_t point) {
  state_->order({{"do", "release"}, {"point", point}});
}
void TapHolder::release_after_kill(std::int64_t point) {
  state_->order({{"do", "release"}, {"point", point}, {"after_kill", true}});
}
void TapHolder::lose(std::int64_t point) {
  state_->order({{"do", "lose"}, {"point", point}});
}
void TapHolder::guard(const ProcessFacts& process) {
  state_->order({{"do", "guard"}, {"pid", process.pid}, {"start_ticks", process.start_ticks}});
}
void TapHolder::unguard(pid_t pid) {
  state_->order({{"do", "unguard"}, {"pid", pid}});
}

}  // namespace roulette::system
