// Checking a user's system without a run: see system_check.h.
#include "chaos/targets/system/system_check.h"

#include <algorithm>
#include <list>
#include <optional>
#include <set>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/tap/running_taps.h"
#include "chaos/targets/system/leader.h"
#include "chaos/targets/system/part.h"
#include "chaos/targets/system/part_software.h"
#include "chaos/targets/system/readiness.h"

namespace roulette::chaos::targets {
namespace {

// Without the command probe, which is the file's own code.
experiment::PartPlan without_command_probe(experiment::PartPlan part) {
  part.probe.command.clear();
  return part;
}

// The start of a run waits for the same, and then makes the same checks.
Checked check_running_part(const experiment::SystemPlan& plan, const Part& part) {
  const experiment::PartPlan& wanted = part.plan();
  const Result<std::string> running = part.description();
  if (!running) return running;
  if (const Status safe = part.check_signals(); !safe) return safe.error();
  std::string found = *running;
  for (const std::string& warning : part.warnings()) found += "; warning: " + warning;
  if (wanted.target.runs_probes) return found;
  if (is_beyond_dry_run("http://" + wanted.ready) || is_beyond_dry_run(wanted.probe.url))
    return found + "; " + wanted.ready + kNeedsAgent;
  if (!wanted.start.after_start.empty()) return found;  // it may be ready only after its steps
  if (const Status ready = probe_part(without_command_probe(wanted)); !ready) {
    const Checked later = unless_started(plan, ready.error().with_context("not ready"));
    return later ? Checked(found + "; " + *later) : later;
  }
  const experiment::ProbePlan& version = wanted.version.probe;
  if (version.url.empty() || is_beyond_dry_run(version.url)) return found;
  const Status known = check_version(wanted.name, version_of(wanted.version));
  return known ? Checked(found) : known.error();
}

Checked check_part(const experiment::SystemPlan& plan, const Part& part) {
  const experiment::PartPlan& wanted = part.plan();
  const Checked found =
      part.belongs_to_run()
          ? Checked("would be started: " + (wanted.is_tools_own
                                                ? wanted.target.location
                                                : quoted_command({wanted.target.program})))
          : check_running_part(plan, part);
  if (!found || wanted.probe.command.empty()) return found;
  return *found + "; its readiness command was not executed";
}

Checked describe_planned_tap(const experiment::TapPlan& tap) {
  if (!tap.beside.empty()) return "would run beside " + tap.beside + " and lead to " + tap.to;
  if (tap.redirects) return "would get the parts' connections to " + tap.to;
  return tap::describe_tap(tap.listen, tap.to);
}

Checked check_leader(const experiment::SystemPlan& plan) {
  if (!plan.leader->command.empty()) return std::string("its command was not executed");
  if (std::ranges::any_of(plan.leader->urls(), is_beyond_dry_run))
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

Status check_system(const experiment::SystemPlan& plan, const std::vector<StartCheck>& at_start,
                    const std::vector<WorkloadCheck>& workload, const Say& say) {
  runtime::EventLoop loop;
  std::string missing;
  std::set<CheckedItem> failed;
  const auto refuse = [&](const CheckedItem& item, const std::string& line) {
    say(line);
    failed.insert(item);
    missing += (missing.empty() ? "" : "; ") + line;
  };
  const auto report = [&](const CheckedItem& item, const Checked& finding) {
    finding ? say(check_line(item, *finding))
            : refuse(item, check_line(item, finding.error().message));
  };
  std::optional<CarriedRoute::InUse> closed_route;
  if (!plan.via.empty()) closed_route.emplace(CarriedRoute{});
  Places places(loop, plan, say);
  const Status reached = places.open(say, true);
  if (!reached) report({CheckedKind::Other, "hosts and cluster"}, reached.error());
  std::list<Part> parts;
  StartCheckContext context{places, {}, "", say, at_start};
  for (const experiment::PartPlan& part : plan.parts) {
    if (reached || !part.is_remote())
      context.parts.push_back(&parts.emplace_back(loop, part, "/dev/null", &places));
  }
  static_cast<void>(make_start_checks(start_checks(context), refuse));  // `missing` has it all
  for (const Part& part : parts) {
    const CheckedItem item{CheckedKind::Part, part.plan().name};
    if (!failed.contains(item) || (!part.belongs_to_run() && !part.find()))
      report(item, check_part(plan, part));
  }
  for (const std::string& sentence : experiment::start_sentences(plan.parts)) say(sentence);
  for (const experiment::TapPlan& tap : plan.taps) {
    const CheckedItem item{CheckedKind::Tap, tap.name};
    if (!failed.contains(item)) report(item, describe_planned_tap(tap));
  }
  const CheckedItem leader{CheckedKind::Leader};
  if (plan.leader && !failed.contains(leader)) report(leader, check_leader(plan));
  for (const WorkloadCheck& one : workload)
    report({CheckedKind::Other, one.name}, one.check(loop, plan));
  if (missing.empty()) return {};
  return Error{ErrorKind::Preflight, "the system is not ready for a run: " + missing};
}

}  // namespace roulette::chaos::targets
