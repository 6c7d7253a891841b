// Carrying one cell out: see cell_run.h.
#include "chaos/cluster/matrix/live/cell_run.h"

#include <algorithm>
#include <map>

#include "chaos/base/regtest/node.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::cluster {
namespace {

constexpr std::size_t kAtOnce = 4;  // withdrawals under way while a point is waited for
constexpr std::size_t kMostPerCell = 48;
constexpr std::size_t kMostUntilTrim = 120;  // two snapshots of 64 entries, some for each payment
constexpr std::size_t kBatch = 8;  // withdrawals over which the passes of a point are counted
constexpr std::uint64_t kNeverReached = 1'000'000'000;
constexpr Duration kHitLimit = seconds(6);
constexpr Duration kTrimLimit = seconds(20);
constexpr Duration kBatchLimit = seconds(10);
constexpr Duration kGoneLimit = seconds(6);  // SIGTERM: the drain, and what escalates it
constexpr Duration kBackLimit = seconds(15);
constexpr Duration kSettleLimit = seconds(15);
constexpr Duration kKnownLimit = seconds(3);
constexpr std::uint32_t kRestartAfterMs = 100;
constexpr std::uint32_t kPauseMs = 900;  // longer than a session waits for a member
constexpr Duration kClientRetry = milliseconds(600);  // a client gives up and asks elsewhere
constexpr Duration kEtcdLoss = milliseconds(1500);    // quorum-continuity: after an etcd kill
// As safe-refusal counts (the judge's refusal.cpp): detection, then half a second of refusing.
constexpr Duration kDetection = seconds(1);
constexpr Duration kRefusing = milliseconds(600);
constexpr Duration kAnswered = seconds(2);  // at most, besides

fault::Fault fault_of(CellBlow blow) {
  if (blow == CellBlow::Pause) return fault::Fault("SIGSTOP");
  return blow == CellBlow::Remove ? fault::Fault("SIGKILL") : fault::Fault(blow_name(blow));
}

}  // namespace

CellRun::CellRun(MatrixCluster& cluster, const Cell& cell)
    : c_(cluster),
      cell_(cell),
      supervisor_(*cluster.session().supervisor),
      payments_(cluster.session().loop, cluster.load(), supervisor_,
                cluster.plan().coordinators) {
  arm_id_ = c_.next_fault_id();
  c_.watch_points(this);
}

CellRun::~CellRun() {
  c_.watch_points(nullptr);
}

record::CellResult CellRun::execute() {
  record::CellResult result = result_of(cell_);
  const Instant began = c_.session().loop.now();
  note("begin");
  const auto end = [&](record::CellStatus status, const std::string& reason) {
    leave_no_trace();
    result.status = status;
    result.reason = reason;
    if (status == record::CellStatus::Exercised && !c_.faults().proven(fault_id_)) {
      result.status = record::CellStatus::Unproven;
      result.reason = "there is no proof that the fault took effect (faults.ndjson, fault " +
                      std::to_string(fault_id_) + ")";
    }
    for (const ProcessName& name : victims_) result.victim_names.push_back(name.text());
    result.fault_id = fault_id_;
    result.took_ms = static_cast<double>((c_.session().loop.now() - began).us) / 1000;
    note("end");
    return result;
  };
  if (const Trouble why = reach_point()) return end(record::CellStatus::Unreachable, *why);
  if (const Trouble why = choose_victims()) return end(record::CellStatus::Unreachable, *why);
  strike();
  if (const Trouble why = outcome()) return end(record::CellStatus::Failed, *why);
  return end(record::CellStatus::Exercised, "");
}

// ---- the point ----

void CellRun::arm(const ProcessName& name, std::uint64_t remaining) {
  armed_.insert(name);
  c_.session().victims->arm(name, {arm_id_, cell_.point.point, remaining});
}

void CellRun::disarm_all() {
  for (const ProcessName& name : armed_) {
    if (name != trigger_) c_.session().victims->disarm(name, arm_id_);
  }
  armed_.clear();
}

// The first that passes is the one; who comes second goes on at once.
void CellRun::hit(const targets::Victim& by, const targets::Hit& hit) {
  const ProcessName name = process_of(by);
  if (hit.arm_id != arm_id_ || hit_ || !armed_.contains(name))
    return c_.session().victims->release(by, hit);
  hit_ = hit;
  trigger_ = name;
  disarm_all();
}

void CellRun::passed(const targets::Victim& by, std::uint32_t arm_id) {
  if (arm_id == arm_id_) ++passes_[process_of(by)];
}

CellRun::Trouble CellRun::reach_point() {
  if (cell_.provocation == Provocation::Clock) {
    payments_.feed(kAtOnce, kMostPerCell);
    if (!c_.wait([&] { return payments_.made() >= kAtOnce && !payments_.all_signed(); },
                 kHitLimit))
      return "no withdrawal was outstanding";
    return {};
  }
  if (cell_.occurrence != CellOccurrence::First) {
    if (const Trouble why = measure_passes()) return why;
    arm_id_ = c_.next_fault_id();
    arm(*trigger_, remaining_);
    trigger_.reset();
  }
  if (const Trouble why = provoke()) return why;
  const bool grows = cell_.provocation == Provocation::Snapshot;
  payments_.feed(kAtOnce, grows ? kMostUntilTrim : kMostPerCell);
  Instant again = c_.session().loop.now() + milliseconds(200);
  const bool reached = c_.wait(
      [&] {
        if (!hit_ && cell_.provocation == Provocation::Request &&
            c_.session().loop.now() >= again) {
          c_.stranger()->ask(cell_.point.role);
          again = again + milliseconds(200);
        }
        return hit_.has_value();
      },
      grows ? kTrimLimit : kHitLimit);
  if (reached) return {};
  disarm_all();
  return "the point was not reached within " + std::to_string(kHitLimit.us / 1'000'000) +
         " s, provoked by " + std::string(provocation_name(cell_.provocation)) + ", over " +
         std::to_string(payments_.made()) + " withdrawals";
}

// How often each process passes the point while a batch of withdrawals is signed: the middle and
// the last pass of such a batch are what the cell is about. The batch after this one is another,
// so the load goes on until the pass comes.
CellRun::Trouble CellRun::measure_passes() {
  passes_.clear();
  for (const ProcessName& name : c_.alive(cell_.point.role)) arm(name, kNeverReached);
  payments_.feed(kAtOnce, kBatch);
  const bool signed_in_time =
      c_.wait([&] { return payments_.made() == kBatch && payments_.all_signed(); }, kBatchLimit);
  payments_.stop_feeding();
  disarm_all();
  if (!signed_in_time) return "a batch of withdrawals was not signed in time";
  std::uint64_t most = 0;
  for (const auto& [name, count] : passes_) {
    if (count <= most) continue;
    most = count;
    trigger_ = name;
  }
  if (most < 2)
    return "the point was reached " + counted(most, "time") + " in " + std::to_string(kBatch) +
           " withdrawals, so it has no middle or last occurrence";
  remaining_ = cell_.occurrence == CellOccurrence::Last ? most : (most + 1) / 2;
  return {};
}

CellRun::Trouble CellRun::provoke() {
  const auto arm_running = [this] {
    if (cell_.occurrence != CellOccurrence::First) return;  // armed already, at one
    for (const ProcessName& name : c_.alive(cell_.point.role)) arm(name, 1);
  };
  switch (cell_.provocation) {
    case Provocation::Payments:
    case Provocation::Snapshot:
      arm_running();
      return {};
    case Provocation::Block:
      arm_running();
      return c_.mine(1) ? Trouble{} : Trouble{"no block could be mined"};
    case Provocation::Reorganisation: {
      arm_running();
      regtest::Node& node = c_.session().cluster->node();
      const auto tip = node.wait("getbestblockhash", json::array(), seconds(5));
      if (!tip) return "the node's tip: " + tip.error().message;
      const auto gone = node.wait("invalidateblock", json::array({*tip}), seconds(5));
      if (!gone) return "invalidateblock: " + gone.error().message;
      return {};
    }
    case Provocation::Request:
      return ask_as_stranger();
    case Provocation::Restart:
      return restart_one(cell_.point.role);
    case Provocation::SignerRestart:
      arm_running();
      return restart_one(Role::Signer);
    case Provocation::SignerPause:
      arm_running();
      return disturb_one(Role::Signer, fault::Fault("SIGSTOP"),
                         {targets::RecoverHow::Continue, kPauseMs});
    case Provocation::FirstStart: {
      if (!matrix_scheme(c_.plan()).spare)
        return "this scheme needs all signers, so the cluster cannot pay while one has never been "
               "started";
      if (c_.unstarted().empty()) return "every signer of this cluster has been started before";
      const ProcessName name = *c_.unstarted().rbegin();
      arm(name, 1);
      const Status started = c_.start_process(name);
      return started ? Trouble{} : Trouble{started.error().message};
    }
    case Provocation::Reprovision:
      return "reached only at a start in a new share epoch, which the matrix does not test";
    case Provocation::SnapshotRestart:
      if (const Trouble why = grow_log()) return why;
      return restart_one(cell_.point.role);
    case Provocation::Clock:
      return {};
  }
  return {};
}

// Until this life's log was trimmed, by what the replicas told.
CellRun::Trouble CellRun::grow_log() {
  payments_.feed(kAtOnce, kMostUntilTrim);
  Status read;
  const bool trimmed = c_.wait(
      [&] {
        read = c_.watch().read();
        return !read || c_.watch().trimmed();
      },
      kTrimLimit);
  payments_.stop_feeding();
  if (!read) return read.error().message;
  return trimmed ? Trouble{} : Trouble{"the log was not trimmed"};
}

CellRun::Trouble CellRun::restart_one(Role role) {
  return disturb_one(role, fault::Fault("SIGKILL"), {targets::RecoverHow::Restart, 0});
}

// A fault of its own, recorded like any other.
CellRun::Trouble CellRun::disturb_one(Role role, const fault::Fault& fault,
                                      const targets::Recover& recover) {
  const std::vector<ProcessName> all = c_.alive(role);
  const ProcessName name = all.at(c_.prng().below(all.size()));
  experiment::FaultInstance kill;
  kill.id = c_.next_fault_id();
  kill.victims = {name};
  kill.point = std::string(role_name(name.role)) + ".process.at_time";
  kill.fault = fault;
  kill.recover = recover;
  kill.over_budget = true;
  c_.faults().inject(kill, std::nullopt);
  if (name.role == cell_.point.role) arm(name, remaining_);  // from its next start on
  return {};
}

CellRun::Trouble CellRun::ask_as_stranger() {
  Stranger* stranger = c_.stranger();
  if (stranger == nullptr) return "the tool could not open its own protocol connection";
  const Role role = cell_.point.role;
  const std::size_t wanted = c_.alive(role).size();
  if (!c_.wait([&] { return stranger->connected(role) >= wanted; }, kBackLimit))
    return "the tool reached " + std::to_string(stranger->connected(role)) + " of " +
           std::to_string(wanted) + " processes";
  for (const ProcessName& name : c_.alive(cell_.point.role)) arm(name, 1);
  stranger->ask(cell_.point.role);
  return {};
}

// ---- the blow ----

// `count` of `from`, none of them chosen before, drawn.
void CellRun::draw_others(std::vector<ProcessName> from, std::size_t count) {
  std::erase_if(from, [&](const ProcessName& name) {
    return std::count(victims_.begin(), victims_.end(), name) > 0;
  });
  for (; count > 0 && !from.empty(); --count) {
    const std::size_t i = c_.prng().below(from.size());
    victims_.push_back(from[i]);
    from.erase(from.begin() + static_cast<std::ptrdiff_t>(i));
  }
}

CellRun::Trouble CellRun::choose_victims() {
  if (const Status read = c_.watch().read(); !read) return read.error().message;
  const std::vector<ProcessName> all = c_.alive(cell_.point.role);
  const ClusterPlan& plan = c_.plan();
  std::size_t wanted = 1;
  const auto first = [&] {
    if (trigger_)
      victims_.push_back(*trigger_);
    else
      draw_others(all, 1);
  };
  std::vector<ProcessName> others = all;
  std::erase_if(others, [&](const ProcessName& name) { return name == trigger_; });
  switch (cell_.victims) {
    case CellVictims::SignerInSession:
      if (!trigger_) {
        std::vector<ProcessName> inside;
        for (const std::uint16_t id : c_.watch().latest()) inside.push_back({Role::Signer, id});
        draw_others(inside, 1);
      }
      if (victims_.empty()) first();
      break;
    case CellVictims::SignerOutside: {
      const std::set<std::uint16_t> session =
          trigger_ ? c_.watch().session_of(trigger_->index) : c_.watch().latest();
      std::erase_if(others, [&](const ProcessName& n) { return session.contains(n.index); });
      draw_others(others, 1);
      break;
    }
    case CellVictims::SignersSpare:
    case CellVictims::SignersTooMany:
      first();
      wanted = plan.signers - plan.threshold + (cell_.victims == CellVictims::SignersTooMany);
      // Who has not been started yet is away already.
      wanted -= std::min(wanted - 1, c_.unstarted().size());
      draw_others(others, wanted - victims_.size());
      break;
    case CellVictims::CoordinatorAtWork:
    case CellVictims::LedgerAsked:
      first();
      break;
    case CellVictims::CoordinatorOther:
    case CellVictims::LedgerAnother:
      draw_others(others, 1);
      break;
    case CellVictims::EtcdLeader:
    case CellVictims::EtcdFollower: {
      const auto leader = c_.session().cluster->etcd_leader();
      if (!leader) return "no etcd member reported being the leader";
      std::erase(others, *leader);
      if (cell_.victims == CellVictims::EtcdLeader)
        victims_.push_back(*leader);
      else
        draw_others(others, 1);
      break;
    }
    case CellVictims::Node:
      victims_ = all;
      break;
  }
  if (victims_.size() == wanted) return {};
  return std::to_string(victims_.size()) + " of the " + std::to_string(wanted) +
         " required victims were available";
}

bool CellRun::held() const {
  return cell_.blow == CellBlow::Pause || cell_.blow == CellBlow::Remove ||
         cell_.expected != CellExpectation::Progress;
}

void CellRun::strike() {
  // Whatever the load was doing: two withdrawals are outstanding at the blow.
  for (std::size_t i = 0; i < c_.plan().coordinators; ++i)
    payments_.request(i);
  payments_.stop_feeding();
  outstanding_ = payments_.unsigned_ones();
  experiment::FaultInstance blow;
  blow.id = fault_id_ = trigger_ ? arm_id_ : c_.next_fault_id();
  blow.victims.assign(victims_.begin(), victims_.end());
  blow.point = cell_.point.point;
  blow.trigger_process = trigger_;
  blow.occurrence = static_cast<std::uint32_t>(remaining_);
  blow.fault = fault_of(cell_.blow);
  blow.recover.how =
      cell_.blow == CellBlow::Pause ? targets::RecoverHow::Continue : targets::RecoverHow::Restart;
  blow.recover.after_ms = held() ? engine::kRecoverOnRequest : kRestartAfterMs;
  blow.over_budget = true;
  c_.faults().inject(blow, hit_);
}

bool CellRun::gone(const ProcessName& name) const {
  return supervisor_.state(name) == ProcessState::Paused || !supervisor_.pid(name);
}

// ---- what the others do ----

CellRun::Trouble CellRun::outcome() {
  const Instant struck = c_.session().loop.now();
  const auto all_gone = [&] {
    return std::all_of(victims_.begin(), victims_.end(),
                       [&](const ProcessName& name) { return gone(name); });
  };
  if (held() && !c_.wait(all_gone, kGoneLimit)) return "not every victim exited or paused";
  if (cell_.expected == CellExpectation::Refusal) return refusal();
  if (!held()) c_.pause(milliseconds(20));  // the new ones are sent after the blow has struck
  for (std::size_t i = 0; i < c_.plan().coordinators; ++i) fresh_.push_back(payments_.request(i));
  return progress(struck, "after the fault");
}

CellRun::Trouble CellRun::progress(Instant since, const std::string& when) {
  Duration limit = c_.bound() + kClientRetry;
  if (cell_.point.role == Role::Etcd) limit = limit + kEtcdLoss;
  std::vector<std::size_t> wanted = outstanding_;
  wanted.insert(wanted.end(), fresh_.begin(), fresh_.end());
  const Duration left = since + limit - c_.session().loop.now();
  if (c_.wait([&] { return payments_.signed_all(wanted); }, left)) return {};
  std::vector<std::string> late;
  for (const std::size_t number : wanted) {
    const engine::OperationSeen seen = payments_.seen(number);
    if (seen.reached("signed")) continue;
    late.push_back(seen.key.substr(0, 8) + " (" +
                   (seen.state.empty() ? "status " + std::to_string(seen.status) + " " +
                                             seen.problem
                                       : seen.state) +
                   ")");
  }
  return std::to_string(late.size()) + " of " + std::to_string(wanted.size()) +
         " withdrawals were not signed within " + std::to_string(limit.us / 1000) + " ms " + when +
         ": " + joined(late, ", ");
}

// New keys are refused, nothing more gets signed; with the victims back, everything goes on.
CellRun::Trouble CellRun::refusal() {
  c_.pause(kDetection);
  const std::size_t before = payments_.unsigned_ones().size();
  for (std::size_t i = 0; i < c_.plan().coordinators; ++i)
    fresh_.push_back(payments_.request(i));
  c_.pause(kRefusing);
  // An answer that a busy machine gives late is an answer.
  (void)c_.wait(
      [&] {
        return std::all_of(fresh_.begin(), fresh_.end(),
                           [&](std::size_t number) { return payments_.seen(number).status != 0; });
      },
      kAnswered);
  std::vector<std::string> wrong;
  for (const std::size_t number : fresh_) {
    const engine::OperationSeen seen = payments_.seen(number);
    if (seen.acknowledged || seen.status != 503 ||
        seen.problem.find("quorum-lost") == std::string::npos)
      wrong.push_back(seen.key.substr(0, 8) + " (status " + std::to_string(seen.status) + " " +
                      seen.problem + ")");
  }
  const std::size_t after = payments_.unsigned_ones().size();
  if (!wrong.empty())
    return "a new key was not refused with 503 quorum-lost: " + joined(wrong, ", ");
  if (after < before + fresh_.size()) return "a withdrawal was signed without a quorum";
  if (!bring_back()) return "not every victim recovered";
  return progress(c_.session().loop.now(), "after the victims recovered");
}

// ---- no trace ----

bool CellRun::bring_back() {
  c_.faults().recover_now();
  return c_.wait([&] { return c_.faults().settled() && c_.everyone_serves(); }, kBackLimit);
}

void CellRun::leave_no_trace() {
  payments_.stop_feeding();
  disarm_all();
  if (hit_ && fault_id_ == 0) {  // a hit that found no victims: nobody else releases it
    c_.session().victims->release(*trigger_, *hit_);
  }
  const std::size_t signers = c_.plan().signers - c_.unstarted().size();
  const auto known = [&] { return c_.watch().read().ok() && c_.watch().all_know(signers); };
  clean_ = bring_back() && c_.wait([&] { return payments_.all_broadcast(); }, kSettleLimit) &&
           c_.settle(kSettleLimit) && c_.wait(known, kKnownLimit);
}

void CellRun::note(const char* moment) {
  runtime::EventFields fields;
  fields.add("cell", cell_.id()).add("moment", moment).add("arm_id", arm_id_);
  c_.session().log.write("cell", fields);
}

}  // namespace roulette::chaos::cluster
