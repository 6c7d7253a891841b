// See tap_group.h.
#include "chaos/targets/system/beside/tap_group.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "chaos/base/request/web_address.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_address.h"
#include "common/base/strings.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kServerInterval = milliseconds(20);
constexpr Duration kLocationInterval = milliseconds(200);
constexpr Duration kTapOpenLimit = seconds(60);  // a new node needs an agent first
// A pod that is being deleted is no location any more, but works on during its grace period.
constexpr Duration kUnlistedTapLimit = seconds(300);
constexpr Duration kTapOrderLimit = seconds(4);
constexpr std::int64_t kLinksOfMember = 1'000'000'000;  // a connection's number includes its member

bool same_location(const Location& one, const Location& other) {
  return one.name == other.name && one.pod_uid == other.pod_uid;
}

}  // namespace

bool redirects_by_port(const experiment::TapPlan& tap, const Location& location,
                       bool has_stated_servers) {
  return location.taps_by_port && tap.listen.empty() && tap::has_server_name(tap.to) &&
         (!tap.shares_port || has_stated_servers);
}

TapGroup::TapGroup(runtime::EventLoop& loop, experiment::TapPlan plan, Locations locations)
    : loop_(loop),
      plan_(std::move(plan)),
      locations_(std::move(locations)),
      timer_(loop, [this] { follow_locations(); }) {}

// The taps stay until their agents end, because the part may still use them.
TapGroup::~TapGroup() {
  for (const auto& [id, member] : members_) {
    if (member.location.agent == nullptr) continue;
    member.location.agent->listen(member.topic, nullptr);
    member.location.agent->call("tap", "end-lease", {{"id", member.topic}}, nullptr);
    if (member.location.on_tap) member.location.on_tap(false);
  }
}

Status TapGroup::start() {
  follow_locations();
  const auto is_settled = [](const auto& one) {
    return one.second.location.agent != nullptr && !one.second.opening;
  };
  static_cast<void>(
      loop_.run_until([&] { return std::ranges::all_of(members_, is_settled); }, kTapOpenLimit));
  const std::string missing = missing_tap({});
  if (missing.empty() && !members_.empty()) return {};
  timer_.cancel();
  return Error{ErrorKind::Preflight, members_.empty() ? plan_.beside + " runs nowhere" : missing};
}

void TapGroup::follow_locations() {
  timer_.arm(loop_.now() + (plan_.shares_port ? kServerInterval : kLocationInterval));
  std::vector<Location> fresh = locations_();
  std::vector<Id> gone;
  for (auto& [id, member] : members_) {
    const auto found = std::ranges::find_if(fresh, [&known = member.location](const Location& one) {
      return same_location(one, known);
    });
    if (found == fresh.end()) {
      if (!member.open || loop_.now() >= member.listed + kUnlistedTapLimit) gone.push_back(id);
      continue;
    }
    member.listed = loop_.now();
    if (member.location.agent == nullptr) member.location = *found;
    member.location.names = found->names;
    follow_servers(member);
    fresh.erase(found);
  }
  for (const Id id : gone) remove(id);
  for (Location& location : fresh) {
    const Id id = ++last_member_;
    for (auto& [number, fault] : faults_) {
      if (!fault.ended) fault.problem = location.name + " started during the fault, and missed it";
    }
    members_[id] = {.location = std::move(location),
                    .topic = "tap " + plan_.name + " " + std::to_string(id),
                    .since = loop_.now(),
                    .listed = loop_.now()};
  }
  for (auto& [id, member] : members_) open(id, member);
  if (const std::string missing = missing_tap(kTapOpenLimit); !missing.empty())
    listener_.on_end(missing);
}

// A server that is down keeps its addresses until another container has them.
json TapGroup::stated_servers(const Member& member) const {
  const auto& names = member.location.names;
  const std::string host = lower_case(AddressParts(plan_.to).host);
  if (!plan_.shares_port || !names || !names->contains(host)) return {};
  std::set<std::string> own(names->at(host).begin(), names->at(host).end()), others;
  for (const auto& [name, addresses] : *names) others.insert(addresses.begin(), addresses.end());
  for (const std::string& address : own) others.erase(address);
  if (own.empty() && !member.servers.is_null()) {
    for (const json& address : member.servers.at("own")) {
      if (!others.contains(address.get<std::string>())) own.insert(address.get<std::string>());
    }
  }
  return {{"own", std::vector(own.begin(), own.end())},
          {"others", std::vector(others.begin(), others.end())}};
}

void TapGroup::follow_servers(Member& member) {
  if (!member.open || member.servers.is_null()) return;
  json servers = stated_servers(member);
  if (servers.is_null() || servers == member.servers) return;
  member.servers = std::move(servers);
  member.location.agent->call("tap", "follow", {{"id", member.topic}, {"servers", member.servers}},
                              [this, alive = std::weak_ptr(alive_)](const Result<json>& outcome) {
                                if (!outcome && !alive.expired())
                                  listener_.on_end(outcome.error().message);
                              });
}

void TapGroup::open(Id id, Member& member) {
  agent::Link* const link = member.location.agent;
  if (member.open || member.opening || link == nullptr) return;
  member.opening = true;
  member.servers = stated_servers(member);
  link->listen(member.topic, [this, id](const json& line) { hear(id, line); });
  link->call("tap", "open",
             {{"id", member.topic},
              {"pod_uid", member.location.pod_uid},
              {"listen", plan_.listen},
              {"to", plan_.to},
              {"servers", member.servers},
              {"by_port", redirects_by_port(plan_, member.location, !member.servers.is_null())}},
             [this, id, alive = std::weak_ptr(alive_)](const Result<json>& outcome) {
               if (!alive.expired() && members_.contains(id)) on_opened(id, outcome);
             });
}

void TapGroup::on_opened(Id id, const Result<json>& outcome) {
  Member& member = members_.at(id);
  member.opening = false;
  member.open = outcome.ok();
  if (!outcome) member.problem = outcome.error().message;
  for (const json& order : setup_) send_to(id, order);
  for (const auto& [point, armed] : armed_) send_to(id, armed.order);
  if (member.open && member.location.on_tap) member.location.on_tap(true);
}

// A pod that is gone takes the messages that it held with it.
void TapGroup::remove(Id id) {
  const auto is_its = [id](const auto& one) { return one.second.member == id; };
  std::erase_if(held_, is_its);
  const Member member = members_.extract(id).mapped();
  if (agent::Link* const link = member.location.agent) {
    link->listen(member.topic, nullptr);
    link->call("tap", "close", {{"id", member.topic}}, nullptr);
  }
  for (auto& [number, fault] : faults_) fault.members.erase(id);
  report_healed();
}

std::string TapGroup::missing_tap(Duration for_at_least) const {
  for (const auto& [id, member] : members_) {
    if (!member.open && loop_.now() >= member.since + for_at_least)
      return "it does not run at " + member.location.name + ": " + member.problem;
  }
  return "";
}

void TapGroup::send_to(Id member, const json& order) {
  const auto found = members_.find(member);
  if (found == members_.end() || !found->second.open) return;
  const Location& location = found->second.location;
  location.agent->call(
      "tap", "order", {{"id", found->second.topic}, {"order", order}},
      [this, where = location.name, alive = std::weak_ptr(alive_)](const Result<json>& outcome) {
        if (!outcome && !alive.expired()) listener_.on_end(where + ": " + outcome.error().message);
      });
}

void TapGroup::send_to_all(const json& order) {
  for (const auto& [id, member] : members_) send_to(id, order);
}

bool TapGroup::send(const json& order) {
  const auto what = order.at("do").get<std::string>();
  json own = order;
  if (what == "release" || what == "lose" || what == "replace") {
    settle(order);
  } else if (what == "traced") {
    own["link"] = order.at("link").get<Id>() % kLinksOfMember;
    send_to(order.at("link").get<Id>() / kLinksOfMember, own);
  } else if (what == "arm") {
    own["occurrence"] = tap::kHolderCounts;
    armed_[order.at("point").get<Id>()] = {own, order.at("occurrence").get<std::int64_t>()};
    send_to_all(own);
  } else if (what == "end-fault") {
    const auto fault = faults_.find(order.at("fault").get<Id>());
    if (fault != faults_.end()) fault->second.ended = true;
    send_to_all(order);
    loop_.post([this, alive = std::weak_ptr(alive_)] {
      if (!alive.expired()) report_healed();  // all of its members may be gone
    });
  } else {
    if (what != "lease" || order.contains("key")) setup_.push_back(order);
    send_to_all(order);
  }
  return true;
}

void TapGroup::settle(json order) {
  const auto point = order.at("point").get<Id>();
  if (armed_.erase(point) != 0) return send_to_all(order);
  const auto held = held_.extract(point);
  if (!held) return;
  losing_[point] = held.mapped();  // a release after a kill can end as a loss, too
  order["point"] = held.mapped().number;
  send_to(held.mapped().member, order);
}

Status TapGroup::begin_fault(const json& order) {
  const std::string missing = members_.empty() ? plan_.beside + " runs nowhere" : missing_tap({});
  if (!missing.empty()) return Error{ErrorKind::Refused, missing};
  Fault fault;
  for (const auto& [id, member] : members_) {
    const Result<json> begun = member.location.agent->ask(
        "tap", "begin-fault", {{"id", member.topic}, {"order", order}}, kTapOrderLimit);
    // Not Refused: the holder then ends the fault where it has begun.
    if (!begun)
      return Error{ErrorKind::Preflight, member.location.name + ": " + begun.error().message};
    fault.members.insert(id);
  }
  faults_[order.at("fault").get<Id>()] = std::move(fault);
  return {};
}

void TapGroup::hear(Id member, json line) {
  try {
    const Location& location = members_.at(member).location;
    const auto what = line.at("told").get<std::string>();
    line["location"] = location.name;
    // The clock's error must not put a message after the moment at which the run hears of it.
    if (line.contains("t_us"))
      line["t_us"] = std::min(location.agent->local_time(line.at("t_us")), loop_.now()).us;
    if (line.contains("link")) line["link"] = member * kLinksOfMember + line.at("link").get<Id>();
    if (what == "hit") return on_hit(member, std::move(line));
    if (what == "healed") return on_healed(member, line);
    if (what == "lost" || what == "replaced") {
      const auto lost = std::ranges::find_if(losing_, [&](const auto& one) {
        return one.second.member == member && line.at("point") == one.second.number;
      });
      if (lost == losing_.end()) return;
      line["point"] = lost->first;
    }
    listener_.on_line(line);
  } catch (const json::exception& error) {
    listener_.on_end(error.what());
  }
}

// Counts as a single tap does: a point that would hold the message too waits for the next one.
void TapGroup::on_hit(Id member, json line) {
  const auto number = line.at("point").get<Id>();
  std::optional<Id> hit;
  for (const Id point : line.at("matches").get<std::vector<Id>>()) {
    const auto armed = armed_.find(point);
    if (armed == armed_.end() || (hit && armed->second.passes_left <= 1)) continue;
    if (--armed->second.passes_left <= 0) hit = point;
  }
  if (hit) {
    settle({{"do", "release"}, {"point", *hit}});
    held_[*hit] = {member, number};
    line["point"] = *hit;
  } else {
    send_to(member, {{"do", "release"}, {"point", number}});
    line.update({{"told", "message"}, {"fate", "passed"}});
  }
  listener_.on_line(line);
}

void TapGroup::on_healed(Id member, const json& line) {
  const auto found = faults_.find(line.at("fault").get<Id>());
  if (found == faults_.end() || found->second.members.erase(member) == 0) return;
  Fault& fault = found->second;
  if (const auto affected = line.at("affected").get<std::int64_t>(); affected > 0) {
    const auto least_us = line.at("least_delay_us").get<std::int64_t>();
    fault.least_delay_us =
        fault.affected == 0 ? least_us : std::min(fault.least_delay_us, least_us);
    fault.affected += affected;
  }
  report_healed();
}

void TapGroup::report_healed() {
  const auto is_over = [](const auto& one) {
    return one.second.ended && one.second.members.empty();
  };
  for (auto found = faults_.end();
       (found = std::ranges::find_if(faults_, is_over)) != faults_.end();) {
    const auto over = faults_.extract(found);
    listener_.on_line({{"told", "healed"},
                       {"fault", over.key()},
                       {"affected", over.mapped().affected},
                       {"least_delay_us", over.mapped().least_delay_us},
                       {"problem", over.mapped().problem}});
  }
}

}  // namespace roulette::chaos::targets
