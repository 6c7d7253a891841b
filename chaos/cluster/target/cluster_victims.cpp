// Processes struck, watched and brought back: see cluster_victims.h.
#include "chaos/cluster/target/cluster_victims.h"

#include <algorithm>

#include <errno.h>
#include <signal.h>

#include "chaos/cluster/plan/cluster_shape.h"
#include "common/wire/messages.h"

namespace roulette::chaos::cluster {
namespace {

std::string arm_line(const targets::Arm& arm) {
  return "arm " + std::to_string(arm.id) + " " + arm.point + " " + std::to_string(arm.passes);
}

}  // namespace

ClusterVictims::ClusterVictims(runtime::EventLoop& loop, runtime::EventLog& log,
                               Supervisor& supervisor, Cluster& cluster)
    : loop_(loop),
      log_(log),
      supervisor_(supervisor),
      cluster_(cluster),
      restoration_(loop, log, supervisor,
                   {[this](ProcessName name) { return start(name); },
                    [this](ProcessName name) { return faulted_.contains(name); },
                    [this](const Status& done) {
                      restored_ = done.ok();
                      if (!done && victims_ != nullptr)
                        victims_->stays_away(*emptied_, done.error().message);
                    }}) {}

void ClusterVictims::watch(targets::VictimWatcher* victims, targets::PointWatcher* points) {
  victims_ = victims;
  points_ = points;
}

// ---- finding ----

std::vector<targets::Victim> ClusterVictims::all() const {
  std::vector<targets::Victim> out;
  for (const ProcessName& name : supervisor_.all()) out.emplace_back(name);
  return out;
}

std::optional<pid_t> ClusterVictims::pid(const targets::Victim& victim) const {
  return supervisor_.pid(process_of(victim));
}

bool ClusterVictims::serving(const targets::Victim& victim) const {
  return supervisor_.serving(process_of(victim));
}

// ---- striking ----

ProcessName ClusterVictims::about_to_inject(const targets::Victim& victim) {
  const ProcessName name = process_of(victim);
  if (name.role == Role::Bitcoind && faulted_nodes_.insert(name).second)
    cluster_.note_node_height(name, "before");
  faulted_.insert(name);
  return name;
}

int ClusterVictims::signal(const targets::Victim& victim, int number) {
  return supervisor_.send_signal(about_to_inject(victim), number);
}

int ClusterVictims::cut_power(const targets::Victim& victim) {
  return supervisor_.cut_power(about_to_inject(victim));
}

// The process goes on; it counts as down until its token answers again and it says so.
int ClusterVictims::fail_token(const targets::Victim& victim, const std::string& fault,
                               const std::string& control) {
  const ProcessName name = process_of(victim);
  const Status set = cluster_.set_token(name, control);
  if (set) {
    supervisor_.token_goes(name, fault);
    return 0;
  }
  runtime::EventFields fields;
  fields.add("name", victim.name).add("error", set.error().message);
  log_.write("token_fault_failed", fields);
  return -EIO;
}

std::int64_t ClusterVictims::token_calls(const targets::Victim& victim, const std::string& answer,
                                         Instant from, Instant to) const {
  return cluster_.token_calls(process_of(victim), answer, from, to);
}

// ---- bringing back ----

Status ClusterVictims::bring_back(const targets::Victim& victim) {
  const ProcessName name = process_of(victim);
  if (name == emptied_ && !restored_) return restoration_.begin(cluster_.run_dir(), name);
  if (shareless_.contains(name))
    if (Status back = restore_share(name); !back) return back;
  if (!supervisor_.pid(name)) return start(name);
  // A renewal was quicker.
  loop_.post([this, name] {
    if (victims_ != nullptr && supervisor_.serving(name)) victims_->serves(name);
  });
  return {};
}

KeyBackup ClusterVictims::backup_of(ProcessName signer) const {
  const std::filesystem::path run = cluster_.run_dir();
  return {run / "work" / signer.text(), run / "secrets" / "backup" / signer.text()};
}

Status ClusterVictims::back_up_keys(const std::string& program, std::uint16_t signers) {
  signer_program_ = program;
  for (std::uint16_t i = 0; i < signers; ++i)
    if (Status kept = backup_of({Role::Signer, i}).make(); !kept) return kept;
  return {};
}

// One whose share does not come back is down for good.
Status ClusterVictims::restore_share(ProcessName name) {
  Status back = backup_of(name).restore(signer_program_);
  if (back) shareless_.erase(name);
  if (!back)
    loop_.post([this, name, why = back.error().message] {
      if (victims_ != nullptr) victims_->stays_away(name, why);
    });
  return back;
}

void ClusterVictims::give_up() {
  restoration_.stop();
}

Status ClusterVictims::start(ProcessName name) {
  std::vector<std::string> lines;
  for (const targets::Arm& arm : armed_[name]) lines.push_back(arm_line(arm));
  return cluster_.restart(name, lines);
}

Status ClusterVictims::resume(const targets::Victim& victim) {
  const int sent = supervisor_.send_signal(process_of(victim), SIGCONT);
  if (sent == 0 || sent == -ESRCH) return {};  // it ended meanwhile, which is reported
  return Error{ErrorKind::Io, "SIGCONT could not be sent: " + std::to_string(sent)};
}

Status ClusterVictims::restore_token(const targets::Victim& victim) {
  const ProcessName name = process_of(victim);
  Status given = cluster_.set_token(name, "");
  supervisor_.token_returns(name);
  return given;
}

Status ClusterVictims::keep_records(const targets::Victim& victim) {
  const ProcessName name = process_of(victim);
  return name.role == Role::Ledger ? cluster_.keep_records(name) : Status{};
}

Status ClusterVictims::take_records(const targets::Victim& victim, targets::RecoverHow how,
                                    std::uint32_t fault_id) {
  const ProcessName name = process_of(victim);
  const bool share = how == targets::RecoverHow::Restored;
  Status taken = share ? backup_of(name).lose_share() : cluster_.take_records(name, how, fault_id);
  if (share && taken) shareless_.insert(name);
  if (how == targets::RecoverHow::Renewed) emptied_ = name;
  supervisor_.settle_disk(name);
  return taken;
}

// ---- points ----

void ClusterVictims::arm(const targets::Victim& by, const targets::Arm& arm) {
  const ProcessName name = process_of(by);
  std::vector<targets::Arm>& arms = armed_[name];
  std::erase_if(arms, [&](const targets::Arm& known) { return known.id == arm.id; });
  arms.push_back(arm);
  supervisor_.write_control(name, arm_line(arm));
}

void ClusterVictims::disarm(const targets::Victim& by, std::uint32_t arm_id) {
  const ProcessName name = process_of(by);
  std::erase_if(armed_[name], [&](const targets::Arm& known) { return known.id == arm_id; });
  supervisor_.write_control(name, "disarm " + std::to_string(arm_id));
}

void ClusterVictims::release(const targets::Victim& by, const targets::Hit& hit) {
  const ProcessName name = process_of(by);
  supervisor_.write_control(name, "release " + std::to_string(hit.sequence));
  supervisor_.mark_released(name);
}

// ---- what the supervisor tells ----

bool ClusterVictims::may_end(ProcessName name, const ExitFacts& facts) const {
  return victims_ != nullptr && victims_->explains(name, facts);
}

void ClusterVictims::on_exit(ProcessName name, const ExitFacts& facts) {
  faulted_.erase(name);
  restoration_.on_exit(name);
  if (victims_ != nullptr) victims_->ended(name, facts);
}

void ClusterVictims::on_hit(ProcessName name, const targets::Hit& hit) {
  std::erase_if(armed_[name], [&](const targets::Arm& known) { return known.id == hit.arm_id; });
  points_ != nullptr ? points_->hit(name, hit) : release(name, hit);
}

void ClusterVictims::on_seen(ProcessName name, std::uint32_t arm_id) {
  for (targets::Arm& arm : armed_[name]) {
    if (arm.id == arm_id && arm.passes > 1) --arm.passes;
  }
  if (points_ != nullptr) points_->passed(name, arm_id);
}

void ClusterVictims::on_ready(ProcessName name, bool ready, const std::string& reason) {
  if (victims_ == nullptr) return;
  if (!ready && wire::quarantine_name(reason)) victims_->stays_away(name, "");
  if (ready && faulted_nodes_.erase(name) > 0) cluster_.note_node_height(name, "after");
}

void ClusterVictims::on_up(ProcessName name) {
  if (victims_ != nullptr) victims_->serves(name);
}

void ClusterVictims::on_event(ProcessName name, const std::string& event) {
  if (victims_ != nullptr && event == "shutdown_started") victims_->winds_down(name);
}

void ClusterVictims::on_stop_continue(ProcessName name, bool stopped) {
  if (!stopped) faulted_.erase(name);
  if (victims_ == nullptr) return;
  stopped ? victims_->paused(name) : victims_->went_on(name);
}

}  // namespace roulette::chaos::cluster
