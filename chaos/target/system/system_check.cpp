// Checking a user's system without a run: see system_check.h.
#include "chaos/target/system/system_check.h"

#include <algorithm>

#include "chaos/tap/standing_taps.h"
#include "chaos/tap/tap_address.h"
#include "chaos/target/system/part.h"
#include "chaos/target/system/readiness.h"
#include "chaos/text/quoted_output.h"
#include "chaos/workload/payments/http_payer.h"
#include "chaos/workload/payments/regtest_chain.h"

namespace roulette::system {
namespace {

constexpr Duration kConnectLimit = seconds(2);

// What was found, or what is wrong.
using Checked = Result<std::string>;

bool has_commands(const chaos::SystemPlan& plan) {
  return std::ranges::any_of(plan.parts, [](const auto& part) { return !part.command.empty(); });
}

// What is missing now may appear once the run has started its own parts.
Checked unless_started(const chaos::SystemPlan& plan, const Error& error) {
  if (error.kind != ErrorKind::Preflight || !has_commands(plan)) return error;
  return error.message + ", unless a part of the run makes it";
}

// Without the command probe, which is the file's own code.
chaos::PartPlan without_command_probe(chaos::PartPlan part) {
  part.probe.command.clear();
  return part;
}

Checked check_part(runtime::EventLoop& loop, const chaos::SystemPlan& plan,
                   const chaos::PartPlan& wanted) {
  const Part part(loop, wanted, "/dev/null");
  const bool runs_probe = !wanted.probe.command.empty();
  const Status startable = part.check_start(false);
  if (!wanted.command.empty() && !startable) return startable.error();
  std::string found;
  if (wanted.command.empty()) {
    const Result<std::string> running = part.description();
    if (!running && !startable)
      return Error{ErrorKind::Preflight,
                   running.error().message + "; " + startable.error().message};
    if (!running) return running.error();
    if (!startable) return startable.error();
    if (const Status safe = part.check_signals(); !safe) return safe.error();
    found = *running;
    if (const Status ready = probe_part(without_command_probe(wanted)); !ready) {
      const Checked later = unless_started(plan, ready.error().with_context("not ready"));
      if (!later) return later;
      found += "; " + *later;
    }
  } else {
    found = "would be started: " + quoted_command({wanted.command.front()});
  }
  return found + (runs_probe ? "; its readiness command was not executed" : "");
}

Checked check_tap(const chaos::SystemPlan& plan, const chaos::TapPlan& tap) {
  for (const chaos::TapPlan& other : plan.taps) {
    if (other.name < tap.name && same_place(other.listen, tap.listen))
      return Error{ErrorKind::Preflight, tap.listen + " is taken by the tap " + other.name};
  }
  return describe_tap(tap.listen, tap.to);
}

Checked check_payments(runtime::EventLoop& loop, const chaos::SystemPlan& plan) {
  // A secret may be written by a part at its start.
  if (const auto payer = HttpPayer::create(loop, plan.payment); !payer)
    return unless_started(plan, payer.error());
  const std::string& url = plan.payment.request.url;
  const Status open = probe_tcp(chaos::address_of_url(url), kConnectLimit);
  if (open || (has_commands(plan) && open.error().kind == ErrorKind::Preflight))
    return "asked for at " + quoted_command({url});
  return open.error();
}

Checked check_chain(const chaos::SystemPlan& plan) {
  const std::string node = chaos::address_of_url(plan.chain.rpc);
  const auto starts_node = [&](const chaos::PartPlan& part) {
    return !part.command.empty() && chaos::same_address(node, part.ready);
  };
  if (std::ranges::any_of(plan.parts, starts_node))
    return quoted_command({plan.chain.rpc}) + ", of a part that would be started";
  const auto chain = RegtestChain::open(plan.chain, {});
  if (!chain) return chain.error();
  return "regtest at " + quoted_command({plan.chain.rpc}) + ", block " +
         std::to_string((*chain)->start().height);
}

}  // namespace

Status describe_system(const chaos::SystemPlan& plan, const chaos::Subject::Say& say) {
  runtime::EventLoop loop;
  std::string missing;
  const auto report = [&](const std::string& name, const Checked& finding) {
    const std::string& what = finding ? *finding : finding.error().message;
    const std::string line = what.starts_with(name + ": ") ? what : name + ": " + what;
    say(line);
    if (!finding) missing += (missing.empty() ? "" : "; ") + line;
  };
  for (const chaos::PartPlan& part : plan.parts)
    report("part " + part.name, check_part(loop, plan, part));
  for (const chaos::TapPlan& tap : plan.taps) report("tap " + tap.name, check_tap(plan, tap));
  report("payments", check_payments(loop, plan));
  report("chain", check_chain(plan));
  if (missing.empty()) return {};
  return Error{ErrorKind::Preflight, "not all is there: " + missing};
}

}  // namespace roulette::system
