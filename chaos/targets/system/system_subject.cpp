// A system under test in a run: see system_subject.h.
#include "chaos/targets/system/system_subject.h"

#include <algorithm>
#include <filesystem>
#include <thread>
#include <utility>

#include <netinet/tcp.h>
#include <sys/utsname.h>
#include <unistd.h>

#include "chaos/base/http/carried_route.h"
#include "chaos/record/ready_port.h"
#include "chaos/targets/system/address_locks.h"
#include "chaos/targets/system/left_parts.h"
#include "chaos/targets/system/network/part_sockets.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/base/version.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

bool owns_ready_port(const experiment::PartPlan& part, pid_t pid) {
  if (part.ready.empty()) return false;
  const std::vector<TcpSocket> owned = tcp_sockets_of(pid);
  return std::ranges::any_of(owned, [&part](const TcpSocket& one) {
    return one.state == TCP_LISTEN && experiment::same_address(one.local.text(), part.ready);
  });
}

}  // namespace

SystemSubject::SystemSubject(runtime::EventLoop& loop, experiment::SystemPlan plan,
                             std::string run_dir, std::string program,
                             std::vector<StartCheck> workload_checks)
    : system_{loop, std::move(plan), std::move(run_dir)},
      program_(std::move(program)),
      workload_checks_(std::move(workload_checks)) {}

void SystemSubject::watch(VictimWatcher* victims, PointWatcher* points) {
  system_.ends = victims;
  system_.hits = points;
}

Status SystemSubject::start(const Say& say) {
  if (Status locked = lock_addresses(system_.plan); !locked) return locked;
  for (const std::string& line : left_parts()) say("left by a run that was killed: " + line);
  tool_ = executable_of(::getpid());
  if (Status open = system_.places.open(say, false); !open) return open;
  if (Status open = open_carrier(); !open) return open;
  const StartCheckContext context{system_.places, parts_.parts(), system_.run_dir, say,
                                  workload_checks_};
  if (Status checked = make_start_checks(start_checks(context)); !checked) return checked;
  if (Status taps = taps_.start(program_, say); !taps) return taps;
  if (Status parts = parts_.start(say, [this] { return cancelled_; }); !parts) return parts;
  if (Status carried = check_carrier(say); !carried) return carried;
  if (Status surveyed = software_.survey_start(); !surveyed) return surveyed;
  untapped_.start();
  if (Status taps = taps_.start_beside(say); !taps) return taps;
  if (Status parts = parts_.reconnect(say, [this] { return cancelled_; }); !parts) return parts;
  Status started = part_network_->start(say);
  has_served_ = started.ok();
  return started;
}

Health SystemSubject::health() {
  if (has_served_ && !has_ended_) parts_.look_for_deaths();
  return system_.health;
}

std::map<std::string, std::vector<Location>> SystemSubject::locations() const {
  std::map<std::string, std::vector<Location>> out;
  for (const auto& [name, member] : parts_.members()) {
    if (member.part.plan().target.own_network) out[name] = member.part.locations();
  }
  return out;
}

Status SystemSubject::open_carrier() {
  if (system_.plan.via.empty()) return {};
  auto opened = Carrier::open(system_.loop, [this] {
    std::vector<Location> all;
    for (const std::string& name : system_.plan.via) {
      for (Location& one : parts_.members().at(name).part.locations())
        all.push_back(std::move(one));
    }
    return all;
  });
  if (!opened) return opened.error();
  system_.carrier = std::move(opened).value();
  return {};
}

Status SystemSubject::check_carrier(const Say& say) {
  if (!system_.carrier) return {};
  std::vector<std::string> hosts = experiment::called_hosts(system_.plan);
  std::erase_if(hosts, is_loopback_host);
  if (Status usable = system_.carrier->check(hosts); !usable) return usable;
  say("via: the agent on " + system_.carrier->link()->name() + " connects to " +
      (hosts.empty() ? "no host so far" : joined(hosts, ", ")));
  return {};
}

Status SystemSubject::begin(const fault::NetworkFault& fault) {
  const bool at_parts = parts_.members().contains(fault.victims.front());
  taps_.renew();
  fault::NetworkControl* network = at_parts ? part_network_.get() : taps_.network();
  Status begun = network->begin(fault);
  if (begun) network_faults_[fault.id] = network;
  has_cut_network_ = has_cut_network_ || begun.ok();
  return begun;
}

void SystemSubject::end(std::uint32_t id, std::function<void(fault::NetworkEvidence)> healed) {
  // If finish() has ended it, it stays unproven.
  if (const auto fault = network_faults_.extract(id)) fault.mapped()->end(id, std::move(healed));
}

void SystemSubject::begin() {
  if (system_.plan.observed)
    recorder_ = std::make_unique<PointRecorder>(system_, parts_, taps_, points_);
}

void SystemSubject::allow_faults() {
  system_.faults_allowed = true;
  points_.allow();
}

QuorumStatus SystemSubject::quorum_status() const {
  const experiment::SystemWorkload& workload = *system_.plan.workload;
  if (const experiment::QuorumPlan* quorum = workload.quorum_plan()) {
    const auto members_up = std::ranges::count_if(
        quorum->parts, [this](const std::string& name) { return parts_.members().at(name).up; });
    return {workload.kind.member + "s", static_cast<std::uint32_t>(members_up),
            static_cast<std::uint32_t>(quorum->parts.size()), quorum->threshold};
  }
  const auto all = static_cast<std::uint32_t>(parts_.members().size());
  const auto up = std::ranges::count_if(parts_.members(), [](auto& one) { return one.second.up; });
  return {"parts", static_cast<std::uint32_t>(up), all, all, false};
}

bool SystemSubject::is_disturbed() const {
  return taps_.holds_for_fault() || parts_.is_recovering();
}

std::vector<record::OwnDelay> SystemSubject::take_holds() {
  parts_.note_stalled_syncs();
  return system_.holds.take();
}

std::vector<record::OwnDelay> SystemSubject::take_stalls() {
  std::vector<record::OwnDelay> out = system_.places.stalls().take();
  if (!system_.carrier) return out;
  for (record::OwnDelay& stall : system_.carrier->take_stalls()) out.push_back(std::move(stall));
  return out;
}

std::string SystemSubject::environment_json() const {
  const experiment::SystemPlan& plan = system_.plan;
  json out{{"format", "roulette-environment"},
           {"version", 1},
           {"parts", json::object()},
           {"taps", json::object()}};
  for (const auto& [name, value] : system_.observer->environment()) out[name] = value;
  utsname kernel{};
  ::uname(&kernel);  // latencies are comparable only on the same kind of machine
  out["kernel"] = std::string(kernel.sysname) + " " + kernel.release;
  out["machine"] = kernel.machine;
  out["programs"]["roulette"] = {{"version", "roulette " ROULETTE_VERSION},
                                 {"path", tool_.name},
                                 {"sha256", tool_.value.substr(tool_.value.find(':') + 1)}};
  out["software"] = software_.at_start();
  out["cores"] = std::thread::hardware_concurrency();
  out["terms"] = json::parse(experiment::terms_json(plan));
  for (const auto& [part, member] : parts_.members()) {
    if (const std::optional<ProcessFacts> found = member.part.local_process()) {
      out["parts"][part] = {{"pid", found->pid},
                            {"start_ticks", found->start_ticks},
                            {"uid", found->uid},
                            {"executable", found->executable},
                            {"cgroup", found->cgroup}};
      if (owns_ready_port(member.part.plan(), found->pid))
        out["parts"][part][record::kOwnsReadyPort] = true;
    }
    const Result<std::string> described = member.part.description();
    if (member.part.plan().is_remote() && described) out["parts"][part] = {{"found", *described}};
  }
  for (const experiment::TapPlan& tap : plan.taps)
    out["taps"][tap.name] = {{"listen", tap.listen}, {"to", tap.to}};
  if (json places = system_.places.environment(); !places.is_null()) out["places"] = places;
  if (json sites = part_network_->environment(); !sites.is_null()) out["sites"] = sites;
  return json_document(out);
}

void SystemSubject::account() {
  parts_.account(cleanup_);
  taps_.account(cleanup_);
  if (!has_cut_network_) return;
  if (system_.health.loss.empty())
    cleanup_.undone.emplace_back("ended the network faults");
  else
    cleanup_.left["network"] =
        "it is unknown whether every network fault has ended (each ends with its lease)";
}

// A run that ends early is no reason to leave a part down.
void SystemSubject::abandon() {
  untapped_.cancel();
  part_network_->stop();
  parts_.restore_all();
  taps_.end_leases();
  has_ended_ = true;
  parts_.end_all();
  taps_.stop_own();
  account();
  // It stays: without it, a late request would go to whatever its name means on this machine.
  if (system_.carrier) system_.check(system_.carrier->health());
  system_.places.close();
}

Status SystemSubject::finish(const LastSteps& steps, const Say& say) {
  if (!system_.faults_allowed && !steps.load_was_cut_short)
    trouble(system_.observer->why_no_faults());
  // A run that was stopped heals the network first: the steps below need it, and can take long.
  part_network_->stop();
  while (!network_faults_.empty()) end(network_faults_.begin()->first, [](const auto&) {});
  if (recorder_) recorder_->end();
  taps_.report_blind_spots(say);
  parts_.look_for_deaths();
  parts_.restore_all();
  // The way to the service may be what was lost, and every question would then time out.
  if (system_.health.loss.empty()) system_.check(steps.last_questions());
  parts_.look_for_deaths();
  parts_.check_all_serve();
  taps_.end_leases();  // nothing is waited for any more, and this loop stands still now
  // The run's own log is all that there is of events.
  std::error_code error;
  std::filesystem::copy_file(system_.run_dir + "/work/tool-0.events.ndjson",
                             system_.run_dir + "/events.ndjson", error);
  if (error) trouble("events.ndjson: " + error.message());
  system_.check(steps.export_records());
  system_.check(system_.sessions.write(system_.run_dir, system_.loop.now()));
  system_.check(software_.survey_end(say));
  abandon();
  return system_.troubles.empty() ? Status{} : Error{ErrorKind::Preflight, system_.troubles};
}

}  // namespace roulette::chaos::targets
