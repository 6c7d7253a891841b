// See point_recorder.h.
#include "chaos/targets/system/point_recorder.h"

#include <algorithm>
#include <filesystem>
#include <fstream>
#include <vector>

#include "chaos/base/process/proc_files.h"
#include "chaos/targets/system/call_watch.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

using Ports = std::set<std::uint16_t>;

constexpr Duration kTakeCallsEvery = milliseconds(20);

std::pair<unsigned, unsigned> ephemeral_ports() {
  constexpr std::pair<unsigned, unsigned> kLinuxDefault{32768, 60999};
  std::pair<unsigned, unsigned> range;
  std::ifstream file("/proc/sys/net/ipv4/ip_local_port_range");
  return file >> range.first >> range.second ? range : kLinuxDefault;
}

// Every number in the text that can be a port.
void add_ports(const std::string& text, Ports& ports) {
  constexpr unsigned kBeyondPorts = 65536;
  unsigned number = 0;
  for (const char c : text + " ") {
    if (c >= '0' && c <= '9') {
      number = std::min(number * 10 + static_cast<unsigned>(c - '0'), kBeyondPorts);
      continue;
    }
    if (number > 0 && number < kBeyondPorts) ports.insert(static_cast<std::uint16_t>(number));
    number = 0;
  }
}

Ports client_ports(const experiment::SystemPlan& plan) {
  const experiment::ClientPlan& client = plan.workload->client_plan();
  Ports ports;
  for (std::size_t step = 0; step < client.steps(); ++step) {
    for (const std::string& url : client.step(step).urls) {
      if (const auto place = experiment::split_address(experiment::address_of_url(url)))
        ports.insert(place->port);
    }
  }
  return ports;
}

Ports named_ports(const experiment::SystemPlan& plan) {
  Ports ports = client_ports(plan);
  add_ports(experiment::address_of_url(plan.workload->witness_url()), ports);
  for (const experiment::TapPlan& tap : plan.taps) add_ports(tap.listen + " " + tap.to, ports);
  for (const experiment::PartPlan& part : plan.parts)
    add_ports(
        part.ready + " " + (part.is_started_by_run() ? joined(part.target.start_words, " ") : ""),
        ports);
  return ports;
}

bool is_proxy(pid_t thread) {
  return identify_program(proc_link(proc_folder(thread) / "exe"), command_line_of(thread)).proxy;
}

}  // namespace

PointRecorder::PointRecorder(SystemState& system, PartVictims& parts, TapPoints& taps,
                             SystemPoints& points)
    : system_(system),
      parts_(parts),
      taps_(taps),
      points_(points),
      timer_(system.loop, [this] { take_calls(); }),
      ephemeral_ports_(ephemeral_ports()),
      named_ports_(named_ports(system.plan)),
      client_ports_(client_ports(system.plan)) {
  system_.check(file_.create(system_.run_dir, record::kObservedRecord));
  for (const auto& [name, member] : parts_.members()) {
    CallWatch* watch = member.part.call_watch();
    if (watch != nullptr && member.part.plan().needs.observed) watch_calls(name, *watch);
    if (member.part.plan().target.replicated)
      write_line(record::InstancesLine::kKind,
                 record::InstancesLine{name, std::ssize(member.part.locations())});
  }
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    servers_[tap.name] = taps_.trace({"", "", "", tap.to}).receiver;
    taps_.observe(tap.name,
                  {[this, name = tap.name](std::int64_t id, const tap::TapRoute& route) {
                     on_link(name, id, route);
                   },
                   [this, name = tap.name](const json& message) { on_message(name, message); },
                   [this] { note_limit(); }});
  }
  take_calls();
}

void PointRecorder::watch_calls(const std::string& part, CallWatch& watch) {
  if (!watch.why_unwatched().empty())
    return write_line(record::NotInterceptedLine::kKind,
                      record::NotInterceptedLine{part, watch.why_unwatched()});
  for (const power::NotedCall& noted : watch.traps().take_noted())
    owners_[address_text(noted.call.local)] = {part, noted.thread};
  owners_.erase("");
  watch.traps().note_calls(kMaxObservedPasses + 1);
}

void PointRecorder::write_line(std::string_view kind, record::FieldList line) {
  if (!ended_) file_.write(kind, system_.loop.now().us, line);
}

void PointRecorder::write_pass(std::string_view kind, const std::string& key, Instant at,
                               record::FieldList line) {
  last_seen_[key] = at;
  file_.write(kind, at.us, line);
  if (++passes_ == kMaxObservedPasses) note_limit();
}

void PointRecorder::note_limit() {
  if (!std::exchange(limited_, true))
    write_line(record::ObservedLimitLine::kKind, record::ObservedLimitLine{});
}

void PointRecorder::end() {
  take_calls();
  for (const experiment::TapPlan& tap : system_.plan.taps) {
    if (const std::string unseen = taps_.blind_spots(tap.name); !unseen.empty())
      write_line(record::BlindSpotLine::kKind, record::BlindSpotLine{unseen});
  }
  ended_ = true;
  timer_.cancel();
  system_.check(file_.end(system_.loop.now().us));
}

// Tracing reads much of /proc, which can take longer than a connection waits. It is not needed
// where a part was seen to send on the connection, unless that part is a proxy.
void PointRecorder::on_link(const std::string& tap, std::int64_t id, const tap::TapRoute& route) {
  if (ended_ || limited_) return;
  take_calls();
  const auto owner = owners_.find(route.client);
  const bool is_known = owner != owners_.end() && !is_proxy(owner->second.thread);
  const TapPoints::Ends ends =
      is_known ? TapPoints::Ends{owner->second.part, servers_.at(tap)} : taps_.trace(route);
  links_[{tap, id}] = ends;
  tap_ends_[route.tap_out] = ends.client;
}

// `message` is the tap's report: see LinkWatch::seen().
void PointRecorder::on_message(const std::string& tap, const json& message) {
  if (ended_ || limited_) return;
  const auto link = message.at("link").get<std::int64_t>();
  const TapPoints::Ends& ends = links_[{tap, link}];
  record::ObservedMessage line{.tap = tap,
                               .link = link,
                               .answer = message.at("answer").get<bool>(),
                               .names = message.at("names").get<std::vector<std::string>>(),
                               .aliases = message.at("aliases").get<std::vector<std::string>>(),
                               .sender = ends.sender,
                               .receiver = ends.receiver,
                               .client = ends.client,
                               .txid = message.at("txid").get<std::string>(),
                               .broadcasts = message.at("broadcasts").get<bool>(),
                               .access = message.value("access", std::string()),
                               .own = message.value("own", false)};
  if (message.contains("location")) line.location = message.at("location").get<std::string>();
  line.errors = message.value("errors", std::vector<std::string>{});
  const Instant at{message.at("t_us").get<std::int64_t>()};
  write_pass(record::ObservedMessage::kKind, tap + " [" + joined(line.names, ",") + "]", at, line);
}

// In the order of time, so that a request's sender is known before its response is looked at.
void PointRecorder::take_calls() {
  std::vector<std::pair<std::string, power::NotedCall>> calls;
  for (const auto& [name, member] : parts_.members()) {
    CallWatch* watch = member.part.call_watch();
    if (watch == nullptr) continue;
    for (power::NotedCall& noted : watch->traps().take_noted())
      calls.emplace_back(name, std::move(noted));
  }
  std::ranges::stable_sort(calls, {}, [](const auto& one) { return one.second.at_us; });
  for (const auto& [part, noted] : calls) {
    if (!limited_) on_call(part, noted);
  }
  timer_.arm(system_.loop.now() + kTakeCallsEvery);
}

void PointRecorder::on_call(const std::string& part, const power::NotedCall& noted) {
  const power::NamedCall& call = noted.call;
  if (const std::string local = address_text(call.local); !local.empty())
    owners_[local] = {part, noted.thread};
  record::ObservedCall line{.part = part,
                            .call = call.name,
                            .thread = noted.thread,
                            .paths = call.paths,
                            .own = noted.own,
                            .follows_write = noted.follows_write};
  if (line.call == record::ObservedCall::kSend) describe_send(call, line);
  const std::string key = part + " " + call.name + " " + std::to_string(line.port);
  write_pass(record::ObservedCall::kKind, key, Instant{noted.at_us}, line);
}

bool PointRecorder::is_stable(std::uint16_t port) const {
  return port != 0 && (port < ephemeral_ports_.first || port > ephemeral_ports_.second ||
                       named_ports_.contains(port));
}

void PointRecorder::describe_send(const power::NamedCall& call, record::ObservedCall& line) {
  const std::string local = address_text(call.local);
  const std::string peer = address_text(call.peer);
  const std::uint16_t local_port = power::port_of(call.local);
  const std::uint16_t peer_port = call.peer_port();
  const bool serves = is_stable(local_port) && !is_stable(peer_port);
  const std::uint16_t port = serves ? local_port : is_stable(peer_port) ? peer_port : 0;
  const auto has_tap = [&](std::string experiment::TapPlan::*end, const std::string& address) {
    return std::ranges::any_of(system_.plan.taps, [&](const experiment::TapPlan& tap) {
      return !address.empty() && experiment::same_address(tap.*end, address);
    });
  };
  // A server that sends first does so before the tap reports the connection.
  const bool from_tap = tap_ends_.contains(peer);
  const bool answers_tap = has_tap(&experiment::TapPlan::to, local) &&
                           (from_tap || (!owners_.contains(peer) && !client_ports_.contains(port)));
  const bool asks_tap = has_tap(&experiment::TapPlan::listen, peer);
  line.port = port;
  line.ports = {local_port, peer_port};
  line.serves = serves;
  if (!answers_tap && !asks_tap) line.receiver = receiver_of(line.part, call, port, serves);
  line.client = answers_tap ? from_tap && tap_ends_.at(peer) : serves && line.receiver.empty();
  line.tapped = asks_tap || (answers_tap && !line.client);
  line.received = call.bytes_received;
}

std::string PointRecorder::receiver_of(const std::string& part, const power::NamedCall& call,
                                       std::uint16_t port, bool serves) {
  if (const auto owner = owners_.find(address_text(call.peer)); owner != owners_.end())
    return owner->second.part;
  if (port == 0 || (serves && client_ports_.contains(port))) return "";
  const auto [known, is_new] = receivers_.try_emplace({part, port});
  if (is_new) known->second = points_.receiver(call);
  return known->second;
}

}  // namespace roulette::chaos::targets
