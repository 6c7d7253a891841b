// See remote_sender.h.
#include "chaos/targets/system/beside/remote_sender.h"

#include <algorithm>
#include <string_view>

#include "chaos/base/process/proc_files.h"

namespace roulette::chaos::targets {
namespace {

// Every container runtime names a container's control group after its id.
bool owns_client(const Incarnation& now, const tap::TapRoute& route) {
  if (std::ranges::count(route.client_ancestry, now.id) > 0) return true;
  for (std::size_t from = 0, end = 0; from < now.id.size(); from = end + 1) {
    end = std::min(now.id.find_first_not_of("0123456789abcdef", from), now.id.size());
    if (end - from == kContainerIdDigits &&
        route.client_cgroup.find(now.id.substr(from, end - from)) != std::string::npos)
      return true;
  }
  return false;
}

void aim_part_at(const Part& part, const std::string& location) {
  if (auto* chooser = part.control().as<ChoosesVictims>()) chooser->aim_at(location);
}

}  // namespace

RemoteSender::RemoteSender(const SystemState& system, const PartVictims& parts,
                           const tap::TapRoute& route)
    : system_(system), parts_(parts), location_(route.location), problem_(route.client_problem) {
  std::size_t owners = 0;
  for (const auto& [name, member] : parts.members()) {
    if (std::ranges::count(member.part.locations(), location_, &Location::name) == 0) continue;
    aim_part_at(member.part, location_);
    const Result<Incarnation> now = member.part.find();
    if (now && owns_client(*now, route)) part_ = ++owners == 1 ? name : "";
  }
  find_receiver(route.server);
}

// A part can be aimed at one place only, so another replica of the sender is not a receiver. A
// container that has ended may have left its address to a new one.
void RemoteSender::find_receiver(const std::string& server) {
  const std::optional<experiment::HostPort> called = experiment::split_address(server);
  for (const auto& [name, member] : parts_.members()) {
    if (!called || !member.part.plan().target.is_container) continue;
    const std::vector<Location> locations = member.part.locations();
    if (std::ranges::count(locations, location_, &Location::name) > 0) continue;
    for (const Location& one : locations) {
      if (std::ranges::count(one.addresses, called->host) == 0) continue;
      aim_part_at(member.part, one.name);
      if (!member.part.find()) continue;
      receiver_ = name;
      return;
    }
    aim_part_at(member.part, "");
  }
}

RemoteSender::~RemoteSender() {
  for (const auto& [name, member] : parts_.members()) aim_part_at(member.part, "");
}

// What program a remote part runs is not known, so any other part may be a replica of the sender.
Sender RemoteSender::relative_to(const std::string& victim) const {
  const auto member = parts_.members().find(victim);
  const bool is_other = member == parts_.members().end() ||
                        system_.observer->is_witness_address(member->second.part.plan().ready);
  return {part_,
          victim == part_ ? SenderRelation::Victim
          : is_other      ? SenderRelation::OtherProgram
                          : SenderRelation::Unknown,
          part_.empty() ? "a process at " + location_ + " that could not be traced to a part" +
                              (problem_.empty() ? "" : " (" + problem_ + ")")
                        : "part " + part_ + " at " + location_,
          receiver_};
}

}  // namespace roulette::chaos::targets
