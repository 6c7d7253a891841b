// See explore_copies.h.
#include "chaos/explore/strategy/explore_copies.h"

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

#include <netinet/tcp.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/evidence/govern/governed.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/run_rules.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_source.h"
#include "chaos/tap/running_taps.h"
#include "chaos/targets/system/data_directory.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

Error not_copied(const std::string& why) {
  return {ErrorKind::Usage, why};
}

std::optional<fs::path> data_folder_of(const experiment::PartPlan& part) {
  if (part.data.dir.empty() || part.target.has_volumes) return std::nullopt;
  return targets::resolved_path(part.data.dir);
}

// An address that cannot be read yet is left to the run, which cannot reach another host either.
bool is_foreign_address(const std::string& address) {
  const std::optional<experiment::HostPort> place = experiment::split_address(address);
  if (!place || experiment::same_address(address, "localhost:" + std::to_string(place->port)))
    return false;
  return !place->host.starts_with("127.") || !consists_of(place->host, "0123456789.");
}

std::vector<experiment::UsedAddress> addresses_of(const experiment::SystemPlan& system,
                                                  const experiment::RunRules& rules) {
  std::vector<experiment::UsedAddress> out;
  const auto add_url = [&out](const std::string& url, const std::string& use) {
    out.push_back({experiment::address_of_url(url), use});
  };
  for (const experiment::PartPlan& part : system.parts) {
    out.push_back({part.ready, "part " + part.name});
    for (const std::string& url : {part.probe.url, part.version.probe.url})
      add_url(url, "part " + part.name);
  }
  for (const experiment::TapPlan& tap : system.taps) out.push_back({tap.to, "tap " + tap.name});
  for (const experiment::UsedAddress& one : experiment::requested_addresses(system))
    out.push_back(one);
  for (const experiment::KpiRule& rule : rules.kpis) {
    for (const std::string& url : {rule.prometheus, rule.http}) add_url(url, "a stop rule");
  }
  return out;
}

bool listens_at(const TcpSocket& socket, const std::string& address) {
  const std::optional<experiment::HostPort> place = experiment::split_address(address);
  return place && socket.state == TCP_LISTEN && socket.local.port == place->port &&
         (socket.local.host == "0.0.0.0" || socket.local.host == "[::]" ||
          experiment::same_address(socket.local.text(), address));
}

// No part has been started yet. A tap may be left from an earlier run, and a copy starts its own.
bool has_outside_server(const std::string& address, const std::vector<TcpSocket>& sockets) {
  const auto is_server = [&](const TcpSocket& one) { return listens_at(one, address); };
  const auto is_there = [&](const tap::RunningTap& one) {
    return experiment::same_address(one.listen, address);
  };
  return std::ranges::any_of(sockets, is_server) &&
         std::ranges::none_of(tap::running_taps(), is_there);
}

// A run cannot notice that another process changes the data below its copy.
Status check_part(const experiment::PartPlan& part) {
  if (part.is_remote() || !part.host.empty())
    return not_copied("part " + part.name + " is not on this machine, so it cannot be copied");
  if (!part.is_started_by_run())
    return not_copied("the run does not start part " + part.name +
                      ", so it cannot be copied: give it a `command`");
  const std::optional<fs::path> data = data_folder_of(part);
  const std::string user = data ? targets::other_user_of(*data) : "";
  if (user.empty()) return {};
  return not_copied("the data directory " + data->string() + " cannot be copied while " + user +
                    ": stop that process");
}

Status check_self_contained(const experiment::Experiment& explored) {
  for (const experiment::PartPlan& part : explored.system->parts) {
    if (Status fit = check_part(part); !fit) return fit;
  }
  const Result<experiment::RunRules> rules = experiment::run_rules(explored);
  if (!rules) return rules.error();
  const std::vector<TcpSocket> sockets = tcp_sockets("/proc/self");
  for (const auto& [address, use] : addresses_of(*explored.system, *rules)) {
    if (is_foreign_address(address))
      return not_copied(use + " has the address " + address +
                        ", and a copy has only its own loopback network: use 127.0.0.1");
    if (has_outside_server(address, sockets))
      return not_copied("a server that the run has not started listens at " + address +
                        ", which a copy cannot reach: stop it, or make it a part with a `command`");
  }
  return {};
}

Status check_stack_is_whole(const experiment::SystemPlan& system) {
  for (const experiment::PartPlan& part : system.parts) {
    if (!part.target.own_network || system.places.size() > 1)
      return not_copied("part " + part.name + " may be outside the stack, so it cannot be copied");
  }
  if (std::ranges::count(system.taps, "", &experiment::TapPlan::beside) > 0)
    return not_copied("all copies would share a tap without `beside`");
  return {};
}

Status check_cells_can_be_shared(const experiment::Experiment& explored,
                                 const experiment::ExploreScope& scope) {
  for (const auto& [name, source] : experiment::registry().all<CellSource>()) {
    if (source->why_one_copy == nullptr) continue;
    if (const std::string why = source->why_one_copy(explored, scope); !why.empty())
      return not_copied(why);
  }
  return {};
}

}  // namespace

Status check_copies(const experiment::Experiment& explored, const experiment::ExploreScope& scope) {
  if (Status shared = check_cells_can_be_shared(explored, scope); !shared) return shared;
  if (!explored.stack) {
    const Status contained = check_self_contained(explored);
    return contained ? engine::check_namespaces() : contained;
  }
  const Status whole = check_stack_is_whole(*explored.system);
  return whole ? explored.stack->check_copies() : whole;
}

Result<std::unique_ptr<engine::CopyRunner>> open_copies(const experiment::Experiment& explored,
                                                        const ExploreOptions& options,
                                                        const fs::path& folder,
                                                        std::uint32_t first_number) {
  const auto governed = evidence::govern::folder_to_obey(options.govern, &explored);
  if (!governed) return governed.error();
  engine::CopyPlan plan{.folder = targets::resolved_path(folder),
                        .first_number = first_number,
                        .most = options.copies.value_or(engine::kMostSystemCopies),
                        .keep = options.keep,
                        .stack = explored.stack};
  if (const std::optional<std::string>& name = *governed)
    plan.shared.push_back(targets::resolved_path(*name));
  for (const experiment::PartPlan& part : explored.system->parts) {
    if (const std::optional<fs::path> data = data_folder_of(part)) plan.data.push_back(*data);
  }
  return engine::CopyRunner::open(plan);
}

}  // namespace roulette::chaos::explore
