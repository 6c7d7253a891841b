// Checking a user's system without a run: see system_check.h.
#include "chaos/targets/system/system_check.h"

#include <algorithm>
#include <optional>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/tap/running_taps.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_address.h"
#include "chaos/targets/system/data_directory.h"
#include "chaos/targets/system/leader.h"
#include "chaos/targets/system/part.h"
#include "chaos/targets/system/readiness.h"

namespace roulette::chaos::targets {
namespace {

// Without the command probe, which is the file's own code.
experiment::PartPlan without_command_probe(experiment::PartPlan part) {
  part.probe.command.clear();
  return part;
}

Checked check_part(Places& places, const experiment::PartPlan& wanted) {
  const experiment::SystemPlan& plan = places.plan();
  Part part(places.loop(), wanted, "/dev/null", &places);
  const bool runs_probe = !wanted.probe.command.empty();
  const Status startable = part.check_start(false);
  if (part.belongs_to_run() && !startable) return startable.error();
  if (wanted.needs.changes_data()) {
    if (const Status safe = check_data_directory(plan, wanted, ""); !safe) return safe.error();
  }
  std::string found;
  if (!part.belongs_to_run()) {
    const Result<std::string> running = part.description();
    if (!running && !startable)
      return Error{ErrorKind::Preflight,
                   running.error().message + "; " + startable.error().message};
    if (!running) return running.error();
    if (!startable) return startable.error();
    if (const Status safe = part.check_signals(); !safe) return safe.error();
    found = *running;
    for (const std::string& warning : part.warnings()) found += "; warning: " + warning;
    const bool is_carried =
        is_beyond_dry_run("http://" + wanted.ready) || is_beyond_dry_run(wanted.probe.url);
    // It may be ready only after its steps.
    const bool probed_here =
        !wanted.target.runs_probes && !is_carried && wanted.start.after_start.empty();
    if (is_carried && !wanted.target.runs_probes) found += "; " + wanted.ready + kNeedsAgent;
    if (const Status ready = probed_here ? probe_part(without_command_probe(wanted)) : Status{};
        !ready) {
      const Checked later = unless_started(plan, ready.error().with_context("not ready"));
      if (!later) return later;
      found += "; " + *later;
    }
  } else {
    found = "would be started: " + (wanted.is_tools_own ? wanted.target.location
                                                        : quoted_command({wanted.target.program}));
  }
  return found + (runs_probe ? "; its readiness command was not executed" : "");
}

Checked check_tap(const experiment::SystemPlan& plan, const experiment::TapPlan& tap) {
  if (!tap.beside.empty()) {
    if (const Status usable = tap::Tap::check_beside(tap.listen, tap.to); !usable)
      return usable.error();
    return "would run beside " + tap.beside + " and lead to " + tap.to;
  }
  if (tap.redirects) {
    const Checked usable = tap::describe_tap(tap.listen, tap.to);
    return usable ? Checked("would get the parts' connections to " + tap.to) : usable;
  }
  for (const experiment::TapPlan& other : plan.taps) {
    if (other.beside.empty() && other.name < tap.name && tap::same_place(other.listen, tap.listen))
      return Error{ErrorKind::Preflight, tap.listen + " is taken by the tap " + other.name};
  }
  return tap::describe_tap(tap.listen, tap.to);
}

Checked check_leader(const experiment::SystemPlan& plan) {
  if (!plan.leader->command.empty()) return std::string("its command was not executed");
  const auto asks_inside = [](const RequestTemplate& one) { return is_beyond_dry_run(one.url); };
  const auto probes_inside = [](const auto& one) { return is_beyond_dry_run(one.second.url); };
  if (std::ranges::any_of(plan.leader->requests, asks_inside) ||
      std::ranges::any_of(plan.leader->probes, probes_inside))
    return std::string("its URL") + kNeedsAgent;
  const Checked leader = find_leader(plan);
  return leader ? leader : unless_started(plan, {ErrorKind::Preflight, leader.error().message});
}

}  // namespace

bool is_beyond_dry_run(const std::string& url) {
  const std::optional<CarriedRoute> route = route_to_url(url);
  return route && !route->is_open();
}

Checked unless_started(const experiment::SystemPlan& plan, const Error& error) {
  if (error.kind != ErrorKind::Preflight ||
      std::ranges::none_of(plan.parts, &experiment::PartPlan::is_started_by_run))
    return error;
  return error.message + ", unless a part of the run makes it";
}

bool is_started_by_run(const experiment::SystemPlan& plan, const std::string& address) {
  return std::ranges::any_of(plan.parts, [&](const experiment::PartPlan& part) {
    return part.is_started_by_run() && experiment::same_address(part.ready, address);
  });
}

Status check_system(const experiment::SystemPlan& plan, const std::vector<WorkloadCheck>& workload,
                    const Say& say) {
  runtime::EventLoop loop;
  std::string missing;
  const auto report = [&](const std::string& name, const Checked& finding) {
    const std::string& what = finding ? *finding : finding.error().message;
    const std::string line = what.starts_with(name + ": ") ? what : name + ": " + what;
    say(line);
    if (!finding) missing += (missing.empty() ? "" : "; ") + line;
  };
  std::optional<CarriedRoute::InUse> closed_route;
  if (!plan.via.empty()) closed_route.emplace(CarriedRoute{});
  Places places(loop, plan, say);
  const Status reached = places.open(say, true);
  if (!reached) report("hosts and cluster", reached.error());
  for (const experiment::PartPlan& part : plan.parts) {
    if (reached || !part.is_remote()) report("part " + part.name, check_part(places, part));
  }
  for (const std::string& sentence : experiment::start_sentences(plan.parts)) say(sentence);
  for (const experiment::TapPlan& tap : plan.taps) report("tap " + tap.name, check_tap(plan, tap));
  if (plan.leader) report("leader", check_leader(plan));
  for (const WorkloadCheck& one : workload) report(one.name, one.check(loop, plan));
  if (missing.empty()) return {};
  return Error{ErrorKind::Preflight, "the system is not ready for a run: " + missing};
}

}  // namespace roulette::chaos::targets
