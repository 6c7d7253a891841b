// See sender.h.
#include "chaos/targets/system/sender.h"

#include <algorithm>
#include <filesystem>
#include <utility>

#include <unistd.h>

#include "chaos/base/process/known_programs.h"
#include "chaos/experiment/experiment.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/witness_kind.h"

namespace roulette::chaos::targets {
namespace {

std::vector<pid_t> pids_of(const std::vector<RunningPart>& parts) {
  std::vector<pid_t> pids;
  for (const RunningPart& part : parts) pids.push_back(part.pid);
  return pids;
}

// A file name goes into messages and records.
std::string plain_file_name(const std::string& path) {
  std::string name = std::filesystem::path(path).filename().string();
  std::replace_if(
      name.begin(), name.end(), [](char c) { return c < ' ' || c > '~'; }, '?');
  return name;
}

// Of any workload: such a program is not the user's service, whichever workload the run has.
bool is_witness_program(const std::string& name) {
  if (name.empty()) return false;
  const auto kinds = experiment::registry().all<experiment::WitnessKind>();
  return std::ranges::any_of(kinds, [&](const auto& one) { return one.second->program == name; });
}

}  // namespace

SenderTrace::SenderTrace(tap::TapRoute route, std::vector<RunningPart> parts,
                         std::function<void()> meanwhile)
    : route_(std::move(route)),
      parts_(std::move(parts)),
      machine_(pids_of(parts_), std::move(meanwhile)) {
  for (RunningPart& one : parts_)
    one.is_node = one.is_node || is_witness_program(program(one.pid).name);
  follow(machine_.owner(route_.client, route_.tap_in));
  // One proxy may carry both the run's payment requests and the service's calls.
  if (origins_.size() > 1) origins_.erase(::getpid());
  if (origins_.empty()) untraced_ = true;
  if (untraced_) return;
  part_ = part_of(*origins_.begin());
  if (std::ranges::any_of(origins_, [this](pid_t pid) { return part_of(pid) != part_; }))
    part_.clear();
}

void SenderTrace::follow(pid_t pid) {
  if (pid == 0) {
    untraced_ = true;
  } else if (!program(pid).proxy) {
    origins_.insert(pid);
  } else if (proxies_.insert(pid).second) {
    const std::set<pid_t> clients = machine_.clients_of(pid);
    if (clients.empty() || program(pid).tunnel) untraced_ = true;
    for (const pid_t client : clients) follow(client);
  }
}

std::string SenderTrace::part_of(pid_t pid) const {
  for (const pid_t ancestor : machine_.ancestry(pid)) {
    for (const RunningPart& part : parts_) {
      if (part.pid == ancestor) return part.name;
    }
  }
  return "";
}

const ProgramIdentity& SenderTrace::program(pid_t pid) {
  const auto [known, is_new] = programs_.try_emplace(pid);
  if (is_new) known->second = program_of(pid);
  return known->second;
}

pid_t SenderTrace::server() {
  const pid_t connected = machine_.owner(route_.server, route_.tap_out);
  return connected != 0 ? connected : machine_.listener(route_.server);
}

// Behind a proxy it is known only if all of the proxy's connections lead to one part.
std::string SenderTrace::receiver() {
  const pid_t serving = server();
  if (serving == 0) return "";
  if (!program(serving).proxy) return part_of(serving);
  std::set<std::string> behind;
  for (const pid_t pid : machine_.servers_of(serving)) behind.insert(part_of(pid));
  return behind.size() == 1 ? *behind.begin() : "";
}

bool SenderTrace::is_from_client() const {
  return !untraced_ && std::ranges::all_of(origins_, [this](pid_t pid) {
    return part_of(pid).empty() && machine_.descends_from(pid, ::getpid());
  });
}

std::string SenderTrace::described() {
  if (!part_.empty()) return "part " + part_;
  const auto named = [this](pid_t pid) {
    const ProgramIdentity& one = program(pid);
    return "process " + std::to_string(pid) + " (" +
           plain_file_name(one.file.empty() ? one.runtime : one.file) + ")";
  };
  if (!untraced_ && origins_.size() == 1) {
    const pid_t origin = *origins_.begin();
    return origin == ::getpid() ? "the run's own clients" : named(origin) + ", which is not a part";
  }
  if (!proxies_.empty()) return "one of the clients of a proxy, " + named(*proxies_.begin());
  return route_.client.empty() ? "a process that the tap does not report"
                               : "a process that has gone or belongs to another user";
}

// Without launchers.
const std::vector<pid_t>& SenderTrace::processes_of(const RunningPart& victim) {
  const auto [tree, is_new] = trees_.try_emplace(victim.pid);
  if (is_new) {
    for (const pid_t one : machine_.processes()) {
      if (machine_.descends_from(one, victim.pid) && !program(one).launcher)
        tree->second.push_back(one);
    }
  }
  return tree->second;
}

// A database or a queue is not an instance of the user's service, wherever that runs.
bool SenderTrace::is_store(const RunningPart& victim) {
  const std::vector<pid_t>& own = processes_of(victim);
  return !own.empty() && std::ranges::all_of(own, [this](pid_t pid) {
    return program(pid).runtime.empty() && is_store_named(program(pid).name);
  });
}

bool SenderTrace::is_proxy(const RunningPart& victim) {
  return std::ranges::all_of(processes_of(victim),
                             [this](pid_t pid) { return program(pid).proxy; });
}

// A tunnel or proxy that a service has started can carry the work of another one.
bool SenderTrace::works_in(pid_t pid, const RunningPart& victim) {
  if (!machine_.descends_from(pid, victim.pid)) return false;
  return !program(pid).proxy || is_proxy(victim) || !leads_elsewhere(pid);
}

// It is, or has connected to, a process on another machine or of another user.
bool SenderTrace::leads_elsewhere(pid_t pid) {
  return pid == 0 || program(pid).tunnel || machine_.servers_of(pid).contains(0);
}

// Follows the tap's server, its servers and so on. A proxy that has none yet can lead anywhere.
bool SenderTrace::may_be_served_elsewhere(const RunningPart& victim) {
  const pid_t serving = server();
  std::vector<pid_t> open{serving != 0 ? serving : machine_.owner(route_.tap_in, route_.client)};
  for (std::set<pid_t> seen{::getpid()}; !open.empty();) {
    const pid_t pid = open.back();
    open.pop_back();
    if (!seen.insert(pid).second || works_in(pid, victim)) continue;
    if (leads_elsewhere(pid)) return true;
    const std::set<pid_t> servers = machine_.servers_of(pid);
    if (servers.empty() && program(pid).proxy) return true;
    open.insert(open.end(), servers.begin(), servers.end());
  }
  return false;
}

// The process, or one that started it, runs a program of the victim's. An ancestor that they share
// says nothing: a supervisor starts all kinds of programs.
bool SenderTrace::is_other_instance(pid_t pid, const RunningPart& victim) {
  if (pid == 0 || pid == ::getpid() || machine_.descends_from(pid, victim.pid)) return false;
  for (const pid_t ancestor : machine_.ancestry(pid)) {
    if (ancestor != pid && machine_.descends_from(victim.pid, ancestor)) break;
    for (const pid_t own : processes_of(victim)) {
      if (!program(ancestor).launcher && same_program(program(ancestor), program(own))) return true;
    }
    if (std::ranges::count(parts_, ancestor, &RunningPart::pid) > 0) break;
  }
  return false;
}

bool SenderTrace::has_replica_part(const RunningPart& victim) {
  return std::ranges::any_of(machine_.processes(), [&](pid_t pid) {
    return !part_of(pid).empty() && is_other_instance(pid, victim);
  });
}

// Also one that the file does not name.
bool SenderTrace::has_replica(const RunningPart& victim) {
  return std::ranges::any_of(machine_.processes(), [&](pid_t pid) {
    return !machine_.descends_from(victim.pid, pid) && is_other_instance(pid, victim);
  });
}

// Its clients, theirs and so on, as far as the victim or a replica of it.
std::set<pid_t> SenderTrace::callers_of(pid_t origin, const RunningPart& victim) {
  std::set<pid_t> callers;
  for (std::vector<pid_t> open{origin}; !open.empty();) {
    const pid_t called = open.back();
    open.pop_back();
    for (const pid_t client : machine_.clients_of(called)) {
      if (callers.insert(client).second && client != 0 && client != ::getpid() &&
          (!machine_.descends_from(client, victim.pid) || program(client).proxy) &&
          !is_other_instance(client, victim))
        open.push_back(client);
    }
  }
  return callers;
}

// A tap in front of the service: what matters is which instance has the request.
SenderRelation SenderTrace::relation_to_server(const RunningPart& victim) {
  const pid_t serving = server();
  if (works_in(serving, victim)) return SenderRelation::OtherProgram;
  if (is_other_instance(serving, victim)) return SenderRelation::OtherInstance;
  if (!is_store(victim) && may_be_served_elsewhere(victim)) return SenderRelation::Unknown;
  if (!part_of(serving).empty() && !program(serving).proxy) return SenderRelation::OtherProgram;
  return has_replica(victim) ? SenderRelation::Unknown : SenderRelation::OtherProgram;
}

// The origin runs another program than the victim, but it may be a proxy that is not known by name.
SenderRelation SenderTrace::relation_to_program(pid_t origin, const RunningPart& victim) {
  const auto in_victim = [&](pid_t pid) { return works_in(pid, victim); };
  const std::set<pid_t> clients = callers_of(origin, victim);
  if (std::ranges::any_of(clients, [&](pid_t pid) { return is_other_instance(pid, victim); }))
    return SenderRelation::Unknown;
  const bool may_relay = leads_elsewhere(origin) || std::ranges::any_of(clients, [&](pid_t pid) {
                           return pid != ::getpid() && !in_victim(pid) && leads_elsewhere(pid);
                         });
  // One that the run calls may be a gateway, and the tap then is in front of the service.
  if (!in_victim(server()) && !is_store(victim) &&
      (may_relay || (clients.contains(::getpid()) && may_be_served_elsewhere(victim))))
    return SenderRelation::Unknown;
  if (std::ranges::any_of(clients, in_victim))
    return clients.contains(0) && has_replica(victim) ? SenderRelation::Unknown
                                                      : SenderRelation::OtherProgram;
  if (!part_of(origin).empty() || in_victim(server()) ||
      std::ranges::any_of(machine_.servers_of(origin), in_victim))
    return SenderRelation::OtherProgram;
  // Nothing connects it with the victim. With one service in the file, the wrong one was named.
  const bool only_service = std::ranges::count(parts_, false, &RunningPart::is_node) == 1;
  const bool doubt = only_service || !is_store(victim) || has_replica_part(victim);
  return doubt ? SenderRelation::Unknown : SenderRelation::OtherProgram;
}

SenderRelation SenderTrace::relation(const RunningPart& victim) {
  const auto in_victim = [&](pid_t pid) { return works_in(pid, victim); };
  const auto replica = [&](pid_t pid) { return is_other_instance(pid, victim); };
  if (!untraced_ && std::ranges::all_of(origins_, in_victim)) return SenderRelation::Victim;
  if (!untraced_ && std::ranges::all_of(origins_, replica)) return SenderRelation::OtherInstance;
  if (std::ranges::any_of(origins_, replica)) return SenderRelation::Unknown;
  if (victim.is_node || (std::ranges::any_of(proxies_, in_victim) && is_proxy(victim)))
    return SenderRelation::OtherProgram;
  if (std::ranges::any_of(proxies_, replica) && program(victim.pid).proxy)
    return SenderRelation::OtherInstance;
  if (untraced_) {
    const bool doubt = !in_victim(server()) && (!is_store(victim) || has_replica(victim));
    return doubt ? SenderRelation::Unknown : SenderRelation::OtherProgram;
  }
  for (const pid_t origin : origins_) {
    if (in_victim(origin)) continue;
    const SenderRelation found =
        origin == ::getpid() ? relation_to_server(victim) : relation_to_program(origin, victim);
    if (found != SenderRelation::OtherProgram) return found;
  }
  return SenderRelation::OtherProgram;
}

Sender SenderTrace::relative_to(const std::string& victim) {
  const auto part = std::ranges::find(parts_, victim, &RunningPart::name);
  return {part_, part == parts_.end() ? SenderRelation::OtherProgram : relation(*part), described(),
          victim == experiment::kReceiver ? receiver() : ""};
}

}  // namespace roulette::chaos::targets
