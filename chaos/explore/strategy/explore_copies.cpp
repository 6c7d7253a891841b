// See explore_copies.h.
#include "chaos/explore/strategy/explore_copies.h"

#include <algorithm>
#include <iostream>
#include <set>
#include <string>
#include <utility>

#include <unistd.h>

#include "chaos/evidence/govern/governed.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/run_rules.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_source.h"
#include "chaos/targets/system/data_directory.h"
#include "common/base/strings.h"

namespace roulette::chaos::explore {
namespace {

namespace fs = std::filesystem;

Error not_copied(const std::string& why) {
  return {ErrorKind::Usage, "--copies: " + why};
}

bool lies_in(const fs::path& path, const fs::path& folder) {
  return std::ranges::mismatch(folder, path).in1 == folder.end();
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

Status check_self_contained(const experiment::Experiment& explored) {
  for (const experiment::PartPlan& part : explored.system->parts) {
    if (part.is_remote() || !part.host.empty())
      return not_copied("part " + part.name + " is not on this machine, so it cannot be copied");
    if (!part.is_started_by_run())
      return not_copied("the run does not start part " + part.name +
                        ", so it cannot be copied: give it a `command`");
  }
  const Result<experiment::RunRules> rules = experiment::run_rules(explored);
  if (!rules) return rules.error();
  for (const auto& [address, use] : addresses_of(*explored.system, *rules)) {
    if (is_foreign_address(address))
      return not_copied(use + " has the address " + address +
                        ", and a copy has only its own loopback network: use 127.0.0.1");
  }
  return {};
}

bool can_become_folder(fs::path path) {
  std::error_code error;
  if (fs::is_directory(path, error)) return true;
  while (!fs::exists(path, error) && path.has_relative_path()) path = path.parent_path();
  return fs::is_directory(path, error) && ::access(path.c_str(), W_OK | X_OK) == 0;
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
                                 const experiment::ExploreScope& scope, std::uint32_t count) {
  for (const auto& [name, source] : experiment::registry().all<CellSource>()) {
    if (count == 1 || source->why_one_copy == nullptr) continue;
    if (const std::string why = source->why_one_copy(explored, scope); !why.empty())
      return not_copied(why);
  }
  return {};
}

// In a set, a folder is followed by all that lie in it.
std::vector<fs::path> outermost(const std::set<fs::path>& folders) {
  std::vector<fs::path> out;
  for (const fs::path& folder : folders) {
    if (out.empty() || !lies_in(folder, out.back())) out.push_back(folder);
  }
  return out;
}

}  // namespace

Result<std::vector<fs::path>> folders_to_copy(const experiment::Experiment& explored,
                                              const experiment::ExploreScope& scope,
                                              bool makes_missing) {
  if (const Status possible = check_self_contained(explored); !possible) return possible.error();
  std::set<fs::path> folders;
  std::error_code error;
  for (const std::string& name : scope.copied) {
    const fs::path folder = targets::resolved_path(name);
    if (!folder.has_relative_path())
      return not_copied("`explore.copy` cannot have the root folder");
    if (!can_become_folder(folder) || (makes_missing && !fs::is_directory(folder, error) &&
                                       !fs::create_directories(folder, error)))
      return not_copied("'" + name + "' of `explore.copy` is not a folder, and cannot be made one");
    // It may be no more than the working folder of a shell.
    if (const std::string user = targets::other_user_of(folder); !user.empty())
      std::cerr << "warning: the copies of " << folder.string() << " may be damaged: " << user
                << "\n";
    folders.insert(folder);
  }
  for (const experiment::PartPlan& part : explored.system->parts) {
    if (part.data.dir.empty() || part.target.has_volumes) continue;
    // A run cannot notice that: its ports are free, and it sees no process outside.
    const fs::path folder = targets::resolved_path(part.data.dir);
    if (const std::string user = targets::other_user_of(folder); !user.empty())
      return not_copied("the data directory " + folder.string() + " cannot be copied while " +
                        user + ": stop that process");
    folders.insert(folder);
  }
  std::vector<fs::path> out = outermost(folders);
  for (const fs::path& folder : out) {
    const auto is_made_with = [&folder](const std::string& name) {
      return lies_in(targets::resolved_path(name), folder);
    };
    if (!fs::is_directory(folder, error) && std::ranges::none_of(scope.copied, is_made_with))
      return not_copied("the data directory " + folder.string() +
                        " does not exist: list it, or a folder above it, under `explore.copy`");
  }
  return out;
}

Status check_copies(const experiment::Experiment& explored, const experiment::ExploreScope& scope,
                    std::uint32_t count) {
  if (Status shared = check_cells_can_be_shared(explored, scope, count); !shared) return shared;
  if (!explored.stack) {
    const Result<std::vector<fs::path>> written = folders_to_copy(explored, scope, false);
    return written ? engine::check_namespaces() : written.error();
  }
  if (Status whole = check_stack_is_whole(*explored.system); !whole) return whole;
  const Status copyable = explored.stack->check_copies(count);
  return copyable ? copyable : copyable.error().with_context("--copies");
}

Result<std::vector<fs::path>> prepare_copies(const experiment::Experiment& explored,
                                             const experiment::ExploreScope& scope,
                                             std::uint32_t count) {
  if (const Status shared = check_cells_can_be_shared(explored, scope, count); !shared)
    return shared.error();
  if (!explored.stack) {
    Result<std::vector<fs::path>> written = folders_to_copy(explored, scope);
    const Status possible = written ? engine::check_namespaces() : written.error();
    return possible ? written : possible.error();
  }
  if (const Status whole = check_stack_is_whole(*explored.system); !whole) return whole.error();
  if (const Status made = explored.stack->make_copies(count); !made)
    return made.error().with_context("--copies");
  return std::vector<fs::path>();
}

Result<std::unique_ptr<engine::CopyRunner>> open_copies(const experiment::Experiment& explored,
                                                        const ExploreOptions& options,
                                                        const ExploreFolder& folder,
                                                        std::vector<fs::path> written) {
  if (!options.copies) return std::unique_ptr<engine::CopyRunner>();
  const auto governed = evidence::govern::folder_to_obey(options.govern, &explored);
  if (!governed) return governed.error();
  const fs::path own = targets::resolved_path(folder.path);
  engine::CopyPlan out{*options.copies,
                       own / kCopiesFolder,
                       std::move(written),
                       {own},
                       copies_used(folder.exploration),
                       explored.stack};
  if (const std::optional<std::string>& name = *governed)
    out.shared.push_back(targets::resolved_path(*name));
  for (const fs::path& shared : out.shared) {
    for (const fs::path& data : out.written) {
      if (lies_in(data, shared))
        return not_copied(data.string() + " cannot be copied, because all copies write to " +
                          shared.string() + ": move one of them");
    }
  }
  return engine::CopyRunner::open(out);
}

void leave_copies(const ExploreOptions& options, const ExploreFolder& folder) {
  const fs::path home = folder.path / kCopiesFolder;
  std::error_code error;
  if (!options.keep && verdict_of(folder.exploration) == judge::VerdictKind::Pass)
    fs::remove_all(home, error);
  if (!fs::exists(home, error)) return;
  std::cerr << "copies:   " << home.string() << " has their data; a later call needs it\n";
  note_cleanup({.left = {{"copies", "the data of the copies in " + home.string()}}});
}

}  // namespace roulette::chaos::explore
