// See relay.h. One mutex guards all state; the relay's thread releases it only while it waits.
#include "chaos/cluster/target/relay.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <list>
#include <map>
#include <mutex>
#include <optional>
#include <thread>
#include <utility>
#include <vector>

#include <sys/eventfd.h>
#include <sys/socket.h>

#include "chaos/cluster/target/connection_source.h"
#include "chaos/cluster/target/relay_link.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kRelayIdleWait = seconds(1);
constexpr Duration kRelayAcceptRest = milliseconds(50);  // after accept(2) ran out of descriptors
constexpr Duration kRelayDrainSlack = milliseconds(20);

sockaddr_in relay_address(std::uint16_t port) {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(port);
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  return address;
}

Error relay_error(const std::string& what) {
  return Error{ErrorKind::Preflight, "the cluster's network relay cannot " + what + ": " +
                                         std::strerror(errno) + "; check `ulimit -n`"};
}

}  // namespace

struct RelayRoute {
  std::string from, to;
  sockaddr_in server;
  runtime::Descriptor listener;
  PacketLoss loss = {};
};

struct Relay::State {
  State(runtime::EventLoop& its_loop, experiment::SitePlan its_sites)
      : loop(its_loop), sites(std::move(its_sites)) {}

  runtime::EventLoop& loop;
  const experiment::SitePlan sites;
  const runtime::Descriptor wake_up{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};
  std::map<std::uint32_t, std::shared_ptr<RelayFault>> begun;  // until end()
  std::list<runtime::Timer> reports;
  std::thread thread;

  std::mutex mutex;
  bool stopping = false;
  std::vector<RelayRoute> routes;
  std::map<std::pair<std::string, std::string>, RelayTally> between_sites;  // from, to
  std::vector<std::unique_ptr<RelayLink>> links;
  std::map<std::string, pid_t> processes;
  RelayFaults faults;  // in effect
  Instant accept_from;
  experiment::Prng jitter{0};

  void wake() const { (void)::eventfd_write(wake_up.get(), 1); }

  // No connection opens if packets are lost in either direction.
  void follow_faults() {
    for (RelayRoute& route : routes) {
      RelayFaults own;
      for (const auto& fault : route.from.empty() ? RelayFaults{} : faults)
        if (fault->applies(route.from, route.to) || fault->applies(route.to, route.from))
          own.push_back(fault);
      route.loss.follow(route.listener.get(), own);
    }
    for (const auto& link : links) link->follow(faults);
    wake();
  }

  RelayLink::End end_of(const std::string& name, const std::string& other) {
    if (sites.round_trip_ms(name, other) == 0) return {name, nullptr};
    return {name, &between_sites[{sites.site_of(name), sites.site_of(other)}]};
  }

  void accept_at(const RelayRoute& route) {
    runtime::Descriptor socket(
        ::accept4(route.listener.get(), nullptr, nullptr, SOCK_NONBLOCK | SOCK_CLOEXEC));
    const Instant now{runtime::monotonic_us()};
    if (!socket) {
      if (errno == EAGAIN || errno == ECONNABORTED || errno == EINTR) return;
      const std::string problem = relay_error("accept a connection").message;
      for (const auto& fault : faults) fault->problem = problem;
      accept_from = now + kRelayAcceptRest;
      return;
    }
    const std::string from =
        route.from.empty() ? connection_source(socket.get(), processes) : route.from;
    if (from.empty()) return close_with_reset(socket);
    links.push_back(std::make_unique<RelayLink>(
        std::move(socket), route.server, std::array{end_of(from, route.to), end_of(route.to, from)},
        milliseconds(sites.round_trip_ms(from, route.to)), now));
    links.back()->follow(faults);
  }

  // Returns how long the thread may wait.
  Duration advance_links() {
    const Instant now{runtime::monotonic_us()};
    Instant next = accept_from > now ? accept_from : now + kRelayIdleWait;
    for (const auto& link : links) next = std::min(next, link->advance(now).value_or(next));
    std::erase_if(links, [](const auto& link) { return link->is_closed(); });
    return std::max(Duration{}, next - Instant{runtime::monotonic_us()});
  }

  // Only this thread adds and removes links, and routes are only added: indexes outlast the wait.
  void turn(std::unique_lock<std::mutex>& lock) {
    const Duration wait = advance_links();
    const bool accepts = accept_from.us <= runtime::monotonic_us();
    const std::size_t link_sockets = 2 * links.size();
    std::vector<pollfd> waits;
    for (std::size_t i = 0; i < link_sockets; ++i) waits.push_back(links[i / 2]->wanted(i % 2));
    for (const RelayRoute& route : routes)
      waits.push_back({accepts ? route.listener.get() : -1, POLLIN, 0});
    waits.push_back({wake_up.get(), POLLIN, 0});
    const timespec limit{wait.us / 1'000'000, wait.us % 1'000'000 * 1000};
    lock.unlock();
    (void)::ppoll(waits.data(), waits.size(), &limit, nullptr);
    lock.lock();
    eventfd_t wakes = 0;
    if (waits.back().revents != 0) (void)::eventfd_read(wake_up.get(), &wakes);
    for (std::size_t i = 0; i + 1 < waits.size(); ++i) {
      if (waits[i].revents == 0) continue;
      if (i < link_sockets)
        links[i / 2]->on_ready(i % 2, jitter);
      else
        accept_at(routes[i - link_sockets]);
    }
  }

  void run() {
    sigset_t all;
    sigfillset(&all);
    pthread_sigmask(SIG_BLOCK, &all, nullptr);
    std::unique_lock lock(mutex);
    while (!stopping) turn(lock);
  }

  fault::NetworkEvidence evidence_of(const RelayFault& fault) {
    const std::lock_guard lock(mutex);
    fault::NetworkEvidence out{fault.met.count, fault.met.least.value_or(Duration{}).us, "relay",
                               fault.problem};
    if (fault.loses_packets())
      out.details.texts["packets"] = fault.filter_refused ? "held" : "dropped";
    return out;
  }
};

Relay::Relay(std::unique_ptr<State> state) : state_(std::move(state)) {
  state_->thread = std::thread([s = state_.get()] { s->run(); });
}

Relay::~Relay() {
  {
    const std::lock_guard lock(state_->mutex);
    state_->stopping = true;
  }
  state_->wake();
  state_->thread.join();
}

Result<std::unique_ptr<Relay>> Relay::start(runtime::EventLoop& loop,
                                            const experiment::SitePlan& sites) {
  auto state = std::make_unique<State>(loop, sites);
  if (!state->wake_up) return relay_error("start");
  return std::unique_ptr<Relay>(new Relay(std::move(state)));
}

Result<std::uint16_t> Relay::route(const std::string& from, const std::string& to,
                                   std::uint16_t port) {
  runtime::Descriptor listener(::socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  sockaddr_in address = relay_address(0);
  auto* const generic = reinterpret_cast<sockaddr*>(&address);
  socklen_t size = sizeof address;
  if (!listener || ::bind(listener.get(), generic, size) != 0 ||
      ::listen(listener.get(), SOMAXCONN) != 0 ||
      ::getsockname(listener.get(), generic, &size) != 0)
    return relay_error("listen for " + to);
  const std::lock_guard lock(state_->mutex);
  state_->routes.push_back({from, to, relay_address(port), std::move(listener)});
  state_->wake();
  return std::uint16_t{ntohs(address.sin_port)};
}

void Relay::know_process(const std::string& name, pid_t pid) {
  const std::lock_guard lock(state_->mutex);
  state_->processes[name] = pid;
}

Status Relay::begin(const fault::NetworkFault& fault) {
  if (fault.action == fault::NetworkAction::LoseNode)
    return Error{ErrorKind::Refused, "the built-in cluster has no Kubernetes node: cut off a site"};
  const std::lock_guard lock(state_->mutex);
  state_->faults.push_back(std::make_shared<RelayFault>(RelayFault{fault}));
  state_->begun[fault.id] = state_->faults.back();
  state_->follow_faults();
  return {};
}

// What a delay still holds is delivered first, and so is counted.
void Relay::end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) {
  State& s = *state_;
  const std::shared_ptr<RelayFault> fault = s.begun.at(id);
  s.begun.erase(id);
  {
    const std::lock_guard lock(s.mutex);
    std::erase(s.faults, fault);
    s.follow_faults();
  }
  Duration drain = fault->plan.delay + fault->plan.jitter;
  if (drain > Duration{})
    drain = drain + milliseconds(s.sites.longest_round_trip_ms()) + kRelayDrainSlack;
  s.reports.emplace_back(s.loop,
                         [&s, fault, done = std::move(healed)] { done(s.evidence_of(*fault)); });
  s.reports.back().arm(s.loop.now() + drain);
  if (on_healed) on_healed();
}

void Relay::heal_all() {
  const std::lock_guard lock(state_->mutex);
  for (const auto& fault : state_->faults) fault->problem = "the run ended before the fault did";
  state_->faults.clear();
  state_->follow_faults();
}

bool Relay::is_cut_off(const std::string& name) const {
  const std::lock_guard lock(state_->mutex);
  return std::ranges::any_of(state_->faults, [&](const auto& fault) {
    return fault->plan.action != fault::NetworkAction::Delay &&
           std::ranges::count(fault->plan.victims, name) > 0;
  });
}

json Relay::environment() const {
  if (state_->sites.members.empty()) return nullptr;
  const std::lock_guard lock(state_->mutex);
  json round_trips = json::array();
  for (const auto& [pair, ms] : state_->sites.round_trips_ms) {
    const RelayTally& out = state_->between_sites[pair];
    const RelayTally& back = state_->between_sites[{pair.second, pair.first}];
    round_trips.push_back(
        {{"between", json::array({pair.first, pair.second})},
         {"ms", ms},
         {"least_us", out.least && back.least ? (*out.least + *back.least).us : 0},
         {"chunks", out.count + back.count}});
  }
  return {{"members", state_->sites.members}, {"round_trips", round_trips}};
}

}  // namespace roulette::chaos::cluster
