// Reading and checking `system.parts`: see part_plan.h.
#include "chaos/experiment/part_plan.h"

#include <algorithm>

#include "chaos/base/request/request_template.h"
#include "chaos/base/request/web_address.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/experiment.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/section_kind.h"
#include "chaos/experiment/system_faults.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/exploration_tags.h"
#include "common/base/strings.h"
#include "common/base/whole_number.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

constexpr std::size_t kMaxFilePatternBytes = 200;

std::string comparable_host(std::string_view written) {
  const std::string host = lower_case(written);
  const bool local = host == "localhost" || host == "::1" || host == "::" || host == "0.0.0.0";
  return local ? "127.0.0.1" : host;
}

std::optional<PlanDefect> probe_pointer_defect(const std::string& pointer, const std::string& at) {
  try {
    static_cast<void>(json::json_pointer(pointer));
    return std::nullopt;
  } catch (const json::exception&) {
    return PlanDefect{at, "'" + pointer +
                              "' is not a valid JSON pointer: write /status for the field 'status' "
                              "of the response"};
  }
}

std::optional<PlanDefect> ready_defect(const PartPlan& part, const std::string& at) {
  const ProbePlan& probe = part.probe;
  if (!probe.url.empty()) {
    if (auto defect = http_probe_defect(probe, at)) return defect;
  } else if (!probe.statuses.empty() || !probe.body.empty() ||
             !(probe.contains + probe.tls.ca + probe.tls.cert + probe.tls.key).empty()) {
    return PlanDefect{at, "status, body, contains and tls belong to an `http` probe"};
  }
  if (probe.declared && part.ready.empty() && probe.command.empty())
    return PlanDefect{at, "`ready` needs a probe: http, command or tcp"};
  if (!part.ready.empty() && !split_address(part.ready))
    return PlanDefect{at + "/tcp",
                      "write HOST:PORT with a port from 1 to 65535, such as localhost:8080 or "
                      "\"[::1]:8080\"; a URL belongs under `http`"};
  return std::nullopt;
}

VersionPlan read_version(const json& version) {
  if (version.is_string()) return {version.get<std::string>(), {}, ""};
  return {"", read_probe(version), version.value("field", "")};
}

std::optional<PlanDefect> version_defect(const VersionPlan& version, const std::string& at) {
  const ProbePlan& probe = version.probe;
  if (!probe.declared) return std::nullopt;
  if (probe.url.empty() == probe.command.empty())
    return PlanDefect{at, "`version` is a text in quotes, or has exactly one of http and command"};
  if (auto defect = probe_pointer_defect(version.field, at + "/field")) return defect;
  if (!probe.url.empty()) return http_probe_defect(probe, at);
  if ((probe.tls.ca + probe.tls.cert + probe.tls.key).empty()) return std::nullopt;
  return PlanDefect{at + "/tls", "`tls` belongs to an `http` probe"};
}

const PartPlan* part_named(const SystemPlan& system, const std::string& name) {
  const auto found = std::ranges::find(system.parts, name, &PartPlan::name);
  return found == system.parts.end() ? nullptr : &*found;
}

std::optional<CallPoint> call_point_of(const FaultRule& rule) {
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  return trigger == nullptr ? std::nullopt : parse_call_point(trigger->point);
}

std::optional<CallPoint> call_anchor_of(const FaultRule& rule) {
  const auto* trigger = std::get_if<PointTrigger>(&rule.trigger);
  return trigger == nullptr ? std::nullopt : parse_call_point(trigger->after);
}

// A part's own `disposable` may have been set only to allow a kill, so the fault must name it.
bool has_disposable_data(const PartPlan& part, const FaultRule& rule) {
  if (part.target.has_volumes)
    return (part.data.disposable || (part.disposable && rule.target.part == part.name)) &&
           (part.target.lists_volumes || part.data.dir.starts_with('/'));
  return part.is_started_by_run() && !part.is_remote() && part.data.disposable;
}

std::string call_point_defect(const SystemPlan& system, const CallPoint& point) {
  const PartPlan* part = part_named(system, point.part);
  if (part == nullptr)
    return "there is no part '" + point.part +
           "'; there are: " + joined(system.parts, ", ", &PartPlan::name);
  if (part->is_remote())
    return "system calls can be intercepted only on this machine: use a point of a tap";
  if (!part->is_started_by_run())
    return "system calls can be intercepted only in a part that the run starts: give " +
           point.part + " a `command`, or use a point of a tap";
  if (point.call == "send" && !point.filter.empty() &&
      !read_whole_number<std::uint16_t>(point.filter, 1))
    return "'" + point.filter + "' is not a valid port: write a number from 1 to 65535, as in " +
           point.part + ".send(8080).before";
  if (point.filter.size() > kMaxFilePatternBytes)
    return "the file pattern is longer than " + std::to_string(kMaxFilePatternBytes) + " bytes";
  return "";
}

std::optional<PlanDefect> disk_fault_defect(const SystemPlan& system, const FaultRule& rule) {
  const bool power = rule.fault->watches_writes;
  const bool fills = rule.fault->fills_disk;
  if (!power && !fills && !targets::takes_records(rule.recover.how)) return std::nullopt;
  const std::string at = power ? "/signal" : fills ? "/do" : "/recover/how";
  const std::string name =
      power || fills ? rule.fault->name : targets::recover_name(rule.recover.how);
  const std::string remedy = "`data: {dir: PATH, disposable: true}`";
  const std::vector<const PartPlan*> victims = possible_victim_parts(system, rule);
  // Where the run chooses the victim, a fault that finds one without such data is not proven.
  const auto is_fit = [&](const PartPlan* part) {
    return has_disposable_data(*part, rule) &&
           (!part->target.has_volumes || fills || rule.fault->name == "SIGKILL");
  };
  if (is_found_late(rule.target.part) && std::ranges::any_of(victims, is_fit)) return std::nullopt;
  for (const PartPlan* part : victims) {
    if (is_fit(part)) continue;
    if (part->target.has_volumes && !power) {
      if (has_disposable_data(*part, rule))
        return PlanDefect{"/signal", name + " needs a container that is kept down: use SIGKILL"};
      return PlanDefect{at,
                        name + " destroys data of " + part->name + ": allow that with " +
                            (part->target.lists_volumes && rule.target.part == part->name
                                 ? "`disposable: true`"
                                 : remedy + ", where PATH is absolute and inside the container")};
    }
    if (part->is_remote())
      return PlanDefect{at, name + " applies only to a part on this machine" +
                                (power ? "" : ", a Compose service or a pod") + ": use SIGKILL"};
    if (!part->is_started_by_run())
      return PlanDefect{at, name + " applies only to a part that the run starts: give " +
                                part->name + " a `command` and " + remedy};
    if (!part->data.disposable)
      return PlanDefect{at, name + " destroys data of " + part->name +
                                ": name its data directory and allow that with " + remedy};
  }
  return std::nullopt;
}

void allow(PartPlan& part, const FaultRule& rule) {
  const bool others_stop_it =
      rule.fault->removal || (rule.fault->switches_build && !part.needs.image.empty());
  part.signals.kill |= rule.fault->effect == fault::FaultEffect::Kills;
  part.signals.term |= rule.fault->effect == fault::FaultEffect::Stops && !others_stop_it;
  part.needs.eviction |= rule.fault->removal == targets::PodRemoval::Evict;
  part.needs.deletion |= rule.fault->removal == targets::PodRemoval::Delete;
  part.needs.node_loss |= rule.fault->network == fault::NetworkAction::LoseNode;
  part.needs.network |= rule.fault->network.has_value();
  part.signals.pause |= rule.fault->effect == fault::FaultEffect::Pauses;
  part.needs.slowing |= rule.fault->slows_cpu;
  part.signals.pause |= part.needs.slowing;
  part.needs.keeps_down |= rule.fault->name == "SIGKILL" && rule.recover.keeps_down;
  if (!has_disposable_data(part, rule)) return;
  part.needs.filling |= rule.fault->fills_disk;
  part.needs.power_loss |= rule.fault->watches_writes && !part.is_remote();
  part.needs.wipe |= rule.recover.how == targets::RecoverHow::Wiped;
  part.needs.rollback |= rule.recover.how == targets::RecoverHow::RolledBack;
  part.signals.pause |= part.needs.rollback;  // while its data is copied
}

}  // namespace

std::vector<const PartPlan*> possible_victim_parts(const SystemPlan& system,
                                                   const FaultRule& rule) {
  const std::optional<CallPoint> point = call_point_of(rule);
  const bool is_caller = point && rule.target.part == kSender;
  std::vector<const PartPlan*> out;
  for (const std::string& name :
       is_caller ? std::vector{point->part} : parts_hit_by(rule, system)) {
    if (const PartPlan* part = part_named(system, name)) out.push_back(part);
  }
  return out;
}

std::optional<HostPort> split_address(std::string_view address) {
  const AddressParts parts(address);
  if (!parts.port || !is_word_of(parts.host, parts.bracketed ? ":.%" : ".-_")) return std::nullopt;
  return HostPort{std::string(parts.host), *parts.port};
}

std::string address_of_url(std::string_view url) {
  const bool tls = url.starts_with("https://");
  if (!tls && !url.starts_with("http://")) return "";
  std::string_view authority = authority_of(url);
  authority.remove_prefix(authority.rfind('@') + 1);
  return std::string(authority) + (AddressParts(authority).port_text ? "" : tls ? ":443" : ":80");
}

bool same_address(std::string_view a, std::string_view b) {
  const std::optional<HostPort> one = split_address(a), other = split_address(b);
  return one && other && one->port == other->port &&
         comparable_host(one->host) == comparable_host(other->host);
}

ProbePlan read_probe(const json& object) {
  ProbePlan out;
  out.declared = true;
  out.url = object.value("http", "");
  const json status = object.value("status", json::array());
  out.statuses = status.is_array() ? status.get<std::set<int>>() : std::set{status.get<int>()};
  const json body = object.value("body", json::object());
  for (const auto& [pointer, value] : body.items()) out.body[pointer] = value.dump();
  out.contains = object.value("contains", "");
  out.tls = read_tls(object);
  out.command = object.value("command", out.command);
  out.timeout_ms = object.value("timeout_ms", out.timeout_ms);
  return out;
}

// No text of the URL is repeated: it may hold a password.
std::optional<PlanDefect> http_probe_defect(const ProbePlan& probe, const std::string& at) {
  if (authority_of(probe.url).find('@') != std::string_view::npos)
    return PlanDefect{at + "/http",
                      "this file goes into bundles, so a URL may not hold credentials: use a "
                      "`command` probe, such as [curl, -fsS, --netrc, URL]"};
  if (!split_address(address_of_url(probe.url)) ||
      probe.url.find_first_of(" \t\r\n{}") != std::string::npos)
    return PlanDefect{at + "/http",
                      "not a valid URL: write http://HOST:PORT/PATH or https://HOST:PORT/PATH, "
                      "without spaces or placeholders"};
  const bool has_tls = !(probe.tls.ca + probe.tls.cert + probe.tls.key).empty();
  if (has_tls && !probe.url.starts_with("https://"))
    return PlanDefect{at + "/tls", "`tls` needs an https:// URL"};
  for (const auto& [pointer, value] : probe.body) {
    if (auto defect = probe_pointer_defect(pointer, at + "/body")) return defect;
  }
  return std::nullopt;
}

PartPlan read_part(const std::string& name, const json& object, const PlacePlans& places) {
  PartPlan out;
  out.name = name;
  out.keys_defect = target_keys_defect(object);
  out.target = read_target(object, places).value_or(PartTarget{});
  for (const auto& [key, place] : registry().all<PlaceKind>()) {
    if (place->place_part != nullptr) place->place_part(object, places, out);
  }
  out.disposable = object.value("disposable", false);
  out.start = read_start_plan(object);
  if (const auto data = object.find("data"); data != object.end())
    out.data = {data->at("dir"), data->value("disposable", false)};
  if (const auto ready = object.find("ready"); ready != object.end()) {
    out.probe = read_probe(*ready);
    out.ready = ready->value("tcp", address_of_url(out.probe.url));
  }
  if (object.contains("version")) out.version = read_version(object.at("version"));
  if (const auto limit = object.find("returns_within_ms"); limit != object.end())
    out.returns_within_ms = limit->get<std::uint32_t>();
  return out;
}

std::optional<PlanDefect> part_defect(const PartPlan& part, const std::string& at) {
  if (part.keys_defect) return PlanDefect{at + part.keys_defect->pointer, part.keys_defect->what};
  if (auto defect = version_defect(part.version, at + "/version")) return defect;
  return ready_defect(part, at + "/ready");
}

std::optional<CallPoint> parse_call_point(std::string_view text) {
  CallPoint out;
  out.after = text.ends_with(".after");
  if (!out.after && !text.ends_with(".before")) return std::nullopt;
  text = text.substr(0, text.rfind('.'));
  const std::size_t dot = text.find('.');
  if (dot == 0 || dot == std::string_view::npos) return std::nullopt;
  out.part = text.substr(0, dot);
  text.remove_prefix(dot + 1);
  const std::size_t open = text.find('(');
  out.call = text.substr(0, open);
  if (out.call != "fsync" && out.call != "rename" && out.call != "send") return std::nullopt;
  if (open == std::string_view::npos) return out;
  if (!text.ends_with(')') || open + 2 == text.size()) return std::nullopt;
  out.filter = text.substr(open + 1, text.size() - open - 2);
  return out;
}

std::optional<PlanDefect> part_fault_defect(const SystemPlan& system, const FaultRule& rule) {
  if (const std::optional<CallPoint> point = call_point_of(rule)) {
    if (std::string why = call_point_defect(system, *point); !why.empty())
      return PlanDefect{"/trigger/point", std::move(why)};
    if (rule.target.part == kReceiver && point->call != "send")
      return PlanDefect{"/target",
                        "only a `send` has a receiver: write `target: sender` for the "
                        "part that makes the call, or name a part"};
  }
  if (const std::optional<CallPoint> anchor = call_anchor_of(rule)) {
    if (std::string why = call_point_defect(system, *anchor); !why.empty())
      return PlanDefect{"/trigger/after", std::move(why)};
  }
  return disk_fault_defect(system, rule);
}

SystemPlan with_part_signals(const Experiment& experiment) {
  SystemPlan out = experiment.system ? *experiment.system : SystemPlan{};
  for (PartPlan& part : out.parts) {
    part.signals = {false, false, false};
    part.data.experiment_file = experiment.path;
    const bool can_be_watched =
        part.is_started_by_run() && !part.is_remote() && !out.workload->is_witness(part);
    part.needs.observed = can_be_watched && out.observed;
    const bool is_explored = can_be_watched && record::is_explored(experiment.tags);
    part.needs.taps = std::ranges::count(out.taps, part.name, &TapPlan::beside) > 0;
    part.needs.resolves = std::ranges::count(out.via, part.name) > 0;
    part.needs.network =
        out.sites.longest_round_trip_ms() > 0 && !out.sites.site_of(part.name).empty();
    for (const auto& section : out.sections) section->add_needs(part);
    bool is_upgraded = false;
    for (const FaultRule& rule : experiment.faults) {
      if (std::ranges::count(possible_victim_parts(out, rule), &part) > 0) {
        allow(part, rule);
        part.needs.explored |= is_explored && rule.probe.empty() && rule.fault->ends_victim();
        is_upgraded = is_upgraded || rule.fault->switches_build;
      }
      // Only rules in a peer's own pod affect the traffic to its Service.
      part.needs.network |=
          part.target.own_network && std::ranges::count(rule.fault.peers, part.name) > 0;
      for (const auto& point : {call_point_of(rule), call_anchor_of(rule)}) {
        if (point && point->part == part.name)
          (point->call == "send" ? part.needs.send_points : part.needs.file_points) = true;
      }
    }
    // Every run records an engine's image. That of pods needs a permission, and tells nothing.
    if (part.target.on_nodes && !is_upgraded) part.needs.image.clear();
  }
  return out;
}

}  // namespace roulette::chaos::experiment
