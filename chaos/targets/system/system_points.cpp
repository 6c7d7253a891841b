// See system_points.h.
#include "chaos/targets/system/system_points.h"

#include <algorithm>
#include <cstring>

#include <netinet/in.h>

#include "chaos/base/process/proc_files.h"
#include "chaos/experiment/experiment.h"
#include "chaos/targets/system/call_watch.h"
#include "common/base/assert.h"

namespace roulette::chaos::targets {
namespace {

std::string subject_of(const power::NamedCall& call) {
  return call.paths.empty() ? address_text(call.peer) : call.paths.back();
}

}  // namespace

std::string address_text(const sockaddr_storage& address) {
  sockaddr_in four{};
  sockaddr_in6 six{};
  std::memcpy(&four, &address, sizeof four);
  std::memcpy(&six, &address, sizeof six);
  const std::uint16_t port = power::port_of(address);
  if (address.ss_family == AF_INET) return tcp_end(AF_INET, &four.sin_addr, port).text();
  return address.ss_family == AF_INET6 ? tcp_end(AF_INET6, &six.sin6_addr, port).text() : "";
}

SystemPoints::SystemPoints(SystemState& system, PartVictims& parts, TapPoints& taps)
    : system_(system), parts_(parts), taps_(taps) {
  for (const auto& [name, member] : parts.members()) {
    CallWatch* watch = member.part.call_watch();
    if (watch == nullptr) continue;
    traps_[name] = &watch->traps();
    watches_.push_back(std::make_unique<runtime::ReadWatch>(
        system.loop, watch->traps().fd(), [this, part = name] { on_held(part); }));
  }
  parts.on_change([this] { on_parts_changed(); });
}

void SystemPoints::allow() {
  taps_.send_armed();
  on_parts_changed();
}

void SystemPoints::follow(Instant requested, const std::vector<std::string>& marks) {
  taps_.follow(requested, marks);
  for (const auto& [part, traps] : traps_) traps->follow(requested.us, marks);
}

void SystemPoints::arm(const Victim& by, const Arm& arm) {
  const std::optional<experiment::CallPoint> point = experiment::parse_call_point(arm.point);
  if (!point) return taps_.arm(by, arm);
  ROULETTE_ASSERT(traps_.contains(point->part));  // a file that names another part is refused
  armed_[arm.id] = arm;
  traps_.at(point->part)->arm(arm.id, {point->call, point->filter, point->after, arm.passes});
}

void SystemPoints::disarm(const Victim& by, std::uint32_t arm_id) {
  const auto armed = armed_.extract(arm_id);
  if (!armed) return taps_.disarm(by, arm_id);
  for (auto left = traps_.at(by.name)->disarm(arm_id); left < armed.mapped().passes; ++left)
    system_.hits->passed(by, arm_id);
}

void SystemPoints::take(const Victim& by, const Hit& hit) {
  if (!experiment::parse_call_point(hit.point)) taps_.take(by, hit);
}

void SystemPoints::release(const Victim& by, const Hit& hit) {
  if (!experiment::parse_call_point(hit.point)) taps_.release(by, hit);
}

Status SystemPoints::lose(const Victim& by, const Hit& hit) {
  return experiment::parse_call_point(hit.point) ? Points::lose(by, hit) : taps_.lose(by, hit);
}

void SystemPoints::on_held(const std::string& part) {
  const std::optional<power::HeldCall> held = traps_.at(part)->take_held();
  if (!held) return;
  if (const auto found = armed_.find(held->trap); found != armed_.end()) {
    const Arm point = found->second;
    if (parts_.runs(part)) {
      const PartVictims::HeldSyncs syncs = parts_.hold_syncs(point);
      const Hit hit{point.id,         point.point,        point.passes,
                    ++last_sequence_, system_.loop.now(), Instant{held->at_us}};
      system_.record({.kind = record::PartLine::kCall,
                      .part = part,
                      .fault_id = point.id,
                      .point = point.point,
                      .subject = subject_of(held->call),
                      .sequence = static_cast<std::int64_t>(hit.sequence)});
      armed_.erase(found);
      deciding_ = Held{part, held->call};
      system_.hits->hit(victim_named(part), hit);
      deciding_.reset();
    } else {
      system_.hits->declined(point.id, "another fault had taken " + part + " down at its point");
      arm(victim_named(part), point.for_next_pass());
    }
  }
  waiting_.emplace(part, Instant{held->at_us});
  on_parts_changed();
}

// A part that is being paused cannot stop while its call is held, so that one does not wait.
void SystemPoints::on_parts_changed() {
  const auto& members = parts_.members();
  for (const auto& [part, traps] : traps_)
    traps->set_enabled(system_.faults_allowed && parts_.runs(part));
  const bool in_progress =
      std::ranges::any_of(members, [](const auto& one) { return one.second.is_halting(); });
  std::erase_if(waiting_, [&](const auto& held) {
    const std::string& part = held.first;
    const bool paused = members.at(part).paused != 0;
    if (!paused && in_progress) return false;
    paused ? traps_.at(part)->release_into_pause() : traps_.at(part)->release();
    system_.holds.add(record::OwnDelay::kCall, held.second, system_.loop.now());
    return true;
  });
}

// Through a tap, it is the part that listens behind it.
std::string SystemPoints::receiver(const power::NamedCall& call) const {
  const std::string peer = address_text(call.peer);
  if (peer.empty()) return "";
  std::map<pid_t, std::string> running;
  std::vector<pid_t> roots;
  for (const auto& [name, member] : parts_.members()) {
    const std::optional<ProcessFacts> found = member.part.local_process();
    if (!found) continue;
    running[found->pid] = name;
    roots.push_back(found->pid);
  }
  ProcessSockets machine(roots, [this] { taps_.renew(); });
  const auto tap = std::ranges::find_if(system_.plan.taps, [&](const experiment::TapPlan& one) {
    return experiment::same_address(one.listen, peer);
  });
  const bool tapped = tap != system_.plan.taps.end();
  pid_t pid = tapped ? machine.listener(tap->to) : machine.owner(peer, address_text(call.local));
  // A connection has no owner until it is accepted.
  if (pid == 0 && experiment::same_address(peer, "localhost" + peer.substr(peer.rfind(':'))))
    pid = machine.listener(peer);
  for (const auto& [root, name] : running) {
    if (pid != 0 && machine.descends_from(pid, root)) return name;
  }
  return "";
}

Sender SystemPoints::sender(const std::string& victim) const {
  if (!deciding_) return taps_.sender(victim);
  // The file names the caller in the point, so a victim other than the caller is intended.
  const bool is_victim = victim == deciding_->part;
  return {deciding_->part, is_victim ? SenderRelation::Victim : SenderRelation::OtherProgram,
          "part " + deciding_->part,
          victim == experiment::kReceiver ? receiver(deciding_->call) : ""};
}

std::string SystemPoints::blind_spots(const std::string& by) const {
  return std::ranges::count(system_.plan.taps, by, &experiment::TapPlan::name) > 0
             ? taps_.blind_spots(by)
             : "";
}

}  // namespace roulette::chaos::targets
