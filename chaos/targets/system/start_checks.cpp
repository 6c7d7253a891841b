// See start_checks.h.
#include "chaos/targets/system/start_checks.h"

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <set>

#include <netdb.h>
#include <unistd.h>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/process/command_check.h"
#include "chaos/experiment/section_kind.h"
#include "chaos/tap/running_taps.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_address.h"
#include "chaos/targets/system/data_directory.h"
#include "chaos/targets/system/network/part_network.h"

namespace roulette::chaos::targets {
namespace {

using experiment::PartPlan;
using experiment::SystemPlan;
using experiment::TapPlan;

// Whether the run executes something of the user's before it needs such files.
bool may_write_missing_files(const SystemPlan& plan) {
  return std::ranges::any_of(plan.parts, [](const PartPlan& one) {
    return (one.is_started_by_run() && !one.is_tools_own) || !one.start.before_start.empty();
  });
}

// Of a command that runs only once the parts have started.
StartCheck later_command_check(const StartCheckContext& context, const CheckedItem& item,
                               const std::vector<std::string>& command) {
  const bool may_be_built = may_write_missing_files(context.places.plan());
  return {item, [item, command, may_be_built, warn = context.warn]() -> Status {
            Status found = check_command_line(command);
            if (found || !may_be_built) return found;
            warn("warning: " + item.label() + ": " + found.error().message +
                 ". The run will fail unless a part or a step supplies that first");
            return {};
          }};
}

Status check_probe_files(const SystemPlan& plan, const PartPlan& part) {
  if (part.target.runs_probes || may_write_missing_files(plan)) return {};
  for (const TlsFiles& tls : {part.probe.tls, part.version.probe.tls}) {
    for (const std::string& path : {tls.ca, tls.cert, tls.key}) {
      if (path.empty() || path.starts_with("-----BEGIN") || ::access(path.c_str(), R_OK) == 0)
        continue;
      return Error{ErrorKind::Preflight,
                   "tls: " + path + " cannot be read: " + std::strerror(errno)};
    }
  }
  return {};
}

// A tap's open port says nothing about the part behind it.
Status check_probe_is_not_a_tap(const SystemPlan& plan, const PartPlan& part) {
  if (!part.is_started_by_run() || part.is_remote() || part.proves_readiness()) return {};
  for (const TapPlan& tap : plan.taps) {
    if (tap.beside.empty() && !part.ready.empty() &&
        experiment::same_address(tap.listen, part.ready))
      return Error{ErrorKind::Preflight, "the tap " + tap.name + " listens at " + part.ready +
                                             ": give `ready` the part's own address"};
  }
  return {};
}

Status check_tap_place(const SystemPlan& plan, const TapPlan& tap) {
  if (!tap.beside.empty()) return tap::Tap::check_beside(tap.listen, tap.to);
  for (const TapPlan& other : plan.taps) {
    if (other.beside.empty() && other.name < tap.name && tap::same_place(other.listen, tap.listen))
      return Error{ErrorKind::Preflight, tap.listen + " is taken by the tap " + other.name};
  }
  const auto usable = tap::describe_tap(tap.listen, tap.to);
  return usable ? Status{} : usable.error();
}

Status check_name(const std::string& host) {
  if (host.ends_with(".localhost")) return {};  // libcurl knows these itself (RFC 6761, 6.3)
  if (route_to(host)) return {};                // only the carrier can resolve it
  addrinfo* found = nullptr;
  if (const int failed = ::getaddrinfo(host.c_str(), nullptr, nullptr, &found); failed != 0)
    return Error{ErrorKind::Preflight,
                 host + ": the name has no address (" + ::gai_strerror(failed) +
                     "): correct the URL, or add `via` if the name exists only in containers"};
  ::freeaddrinfo(found);
  return {};
}

void add_part_checks(const StartCheckContext& context, Part& part, std::vector<StartCheck>& out) {
  const SystemPlan& plan = context.places.plan();
  const CheckedItem item{CheckedKind::Part, part.plan().name};
  const bool may_execute = !context.places.is_dry_run();
  if (part.plan().needs.changes_data() && !part.plan().target.has_volumes) {
    out.push_back({item, [&plan, &part, run_dir = context.run_dir] {
                     return check_data_directory(plan, part.plan(), run_dir);
                   }});
  }
  out.push_back({item, [&part, may_execute] { return part.check_start(may_execute); }});
  for (const experiment::ProbePlan* probe : {&part.plan().probe, &part.plan().version.probe}) {
    if (!probe->command.empty() && !part.plan().target.runs_probes)
      out.push_back(later_command_check(context, item, probe->command));
  }
  out.push_back({item, [&plan, &part] { return check_probe_files(plan, part.plan()); }});
  out.push_back({item, [&plan, &part] { return check_probe_is_not_a_tap(plan, part.plan()); }});
  out.push_back(
      {item, [&places = context.places, &part] { return check_network_rights(places, part); }});
}

}  // namespace

std::string CheckedItem::label() const {
  switch (kind) {
    case CheckedKind::Part:
      return "part " + name;
    case CheckedKind::Tap:
      return "tap " + name;
    case CheckedKind::Leader:
      return "leader";
    case CheckedKind::Other:
      break;
  }
  return name;
}

std::vector<StartCheck> start_checks(const StartCheckContext& context) {
  const SystemPlan& plan = context.places.plan();
  std::vector<StartCheck> out;
  out.push_back({{CheckedKind::Other, "hosts"}, [&places = context.places, warn = context.warn] {
                   return check_hosts_are_apart(places, warn);
                 }});
  for (Part* part : context.parts) add_part_checks(context, *part, out);
  for (const TapPlan& tap : plan.taps) {
    out.push_back(
        {{CheckedKind::Tap, tap.name}, [&plan, &tap] { return check_tap_place(plan, tap); }});
  }
  if (plan.workload) {
    for (const std::string& host : experiment::called_hosts(plan))
      out.push_back({{CheckedKind::Other, host}, [host] { return check_name(host); }});
    if (const auto& driver = plan.workload->client_plan().driver)
      out.push_back(later_command_check(context, {CheckedKind::Other, "driver"}, driver->command));
  }
  if (plan.leader && !plan.leader->command.empty())
    out.push_back(later_command_check(context, {CheckedKind::Leader}, plan.leader->command));
  for (const auto& section : plan.sections) {
    for (const experiment::SectionCommand& command : section->commands())
      out.push_back(
          later_command_check(context, {CheckedKind::Other, command.owner}, command.words));
  }
  out.insert(out.end(), context.of_workload.begin(), context.of_workload.end());
  return out;
}

std::string check_line(const CheckedItem& item, const std::string& what) {
  const std::string prefix = item.label() + ": ";
  return what.starts_with(prefix) ? what : prefix + what;
}

Status make_start_checks(
    const std::vector<StartCheck>& checks,
    const std::function<void(const CheckedItem& item, const std::string& line)>& failed) {
  Status all;
  std::set<std::string> said;  // two checks can miss the same program
  for (const StartCheck& check : checks) {
    const Status found = check.make();
    if (found) continue;
    const std::string line = check_line(check.item, found.error().message);
    if (!said.insert(line).second) continue;
    if (failed) failed(check.item, line);
    all = both(all, Error{found.error().kind, line});
  }
  return all;
}

}  // namespace roulette::chaos::targets
