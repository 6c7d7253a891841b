// Timelines of processes from the tool's events: see timelines.h.
#include "chaos/cluster/judge/timelines.h"

#include <algorithm>

#include "chaos/cluster/judge/checkers.h"
#include "chaos/cluster/judge/restores.h"
#include "chaos/cluster/judge/token_faults.h"
#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/network_cuts.h"
#include "chaos/judge/time_search.h"
#include "common/wire/messages.h"

namespace roulette::chaos::cluster {
namespace {

// SIGCONT takes effect before the tool has seen it do so (it polls, on a busy machine).
constexpr std::int64_t kContinueSlackUs = 250'000;

// After a cut, a process may take this long to connect again and catch up
// (docs/cluster/invariants.md).
constexpr std::int64_t kReconnectUs = 3'000'000;

// One change of one process, in the order the tool wrote them.
struct Turn {
  std::int64_t t_us = 0;
  std::uint32_t line = 0;
  std::string name;
  bool up = false;
  std::int64_t slack_us = 0;
};

void in_order(std::vector<Turn>& turns) {
  std::stable_sort(turns.begin(), turns.end(), [](const Turn& a, const Turn& b) {
    return a.t_us != b.t_us ? a.t_us < b.t_us : a.line < b.line;
  });
}

// When a signer whose key lies in a token provably could not sign: from the first call that the
// token's own record says met the fault until the tool gave the token back. A slow one signs on.
std::optional<judge::Interval> without_key(const History& history,
                                           const judge::FaultRecord& fault) {
  const TokenFault* kind = token_fault(fault.signal);
  if (!key_in_token(history.plan()) || kind == nullptr ||
      kind->effect == fault::FaultEffect::Slows)
    return std::nullopt;
  const auto calls = calls_met(history, fault);
  if (calls.empty()) return std::nullopt;
  return judge::Interval{calls.front()->t_us, *fault.token_back_us};
}

// It ended meanwhile: then it is gone until it is started again.
bool ended_within(const History& history, const std::string& name, judge::Interval within) {
  const auto exits = judge::events_between(history.events.exited, within.from, within.to);
  return std::ranges::count(exits, name, &judge::Exited::name) > 0;
}

bool took_records(const judge::FaultRecord& fault) {
  return fault.restarted_us && (fault.recover == "wiped" || fault.recover == "rolled-back");
}

// A signer may call itself quarantined only when a fault took its records, and keyless only while
// one took its token.
judge::TimeSpans<judge::FaultRecord> excuses(const History& history) {
  std::vector<judge::TimeSpans<judge::FaultRecord>::Entry> out;
  for (const judge::FaultRecord& fault : history.faults) {
    if (fault.token_back_us) out.push_back({{fault.sent_us, *fault.token_back_us}, fault});
    if (took_records(fault)) out.push_back({{*fault.restarted_us, judge::kForever}, fault});
  }
  return judge::TimeSpans<judge::FaultRecord>(std::move(out));
}

bool excused(const judge::TimeSpans<judge::FaultRecord>& faults, const judge::UpDown& e) {
  return std::ranges::any_of(faults.touching(e.t_us, e.t_us), [&](const judge::FaultRecord* fault) {
    const bool keyless = fault->token_back_us && fault->signal == e.why &&
                         fault->sent_us <= e.t_us && e.t_us <= *fault->token_back_us;
    const bool quarantined =
        wire::quarantine_name(e.why) && took_records(*fault) && *fault->restarted_us <= e.t_us;
    return fault->victim == e.name && (keyless || quarantined);
  });
}

// Turns into intervals of `up`; what is open at the end stays open.
std::map<std::string, std::vector<judge::Interval>> intervals(const std::vector<Turn>& turns) {
  std::map<std::string, std::vector<judge::Interval>> out;
  std::map<std::string, std::int64_t> since;
  for (const Turn& turn : turns) {
    const auto open = since.find(turn.name);
    if (turn.up && open == since.end()) since.emplace(turn.name, turn.t_us);
    if (turn.up || open == since.end()) continue;
    const std::int64_t end = std::max(open->second, turn.t_us - turn.slack_us);
    if (end > open->second) out[turn.name].push_back({open->second, end});
    since.erase(open);
  }
  for (const auto& [name, from] : since) out[name].push_back({from, judge::kForever});
  return out;
}

std::string role_of(const std::string& name) {
  return name.substr(0, name.find('-'));
}

// Maximal intervals in which `holds(counts)` is true, counts being processes per kind (of a name
// and the moment from which it is inside an interval).
template <class Kind, class Holds>
std::vector<judge::Interval> sweep(const std::map<std::string, std::vector<judge::Interval>>& lines,
                            judge::Interval within, const Kind& kind, const Holds& holds) {
  struct Edge {
    std::int64_t t_us;
    int delta;
    std::string kind;
  };
  std::vector<Edge> edges;
  for (const auto& [name, list] : lines) {
    for (const judge::Interval& i : list) {
      edges.push_back({i.from, 1, kind(name, i.from)});
      if (i.to != judge::kForever) edges.push_back({i.to, -1, kind(name, i.from)});
    }
  }
  std::stable_sort(edges.begin(), edges.end(),
                   [](const Edge& a, const Edge& b) { return a.t_us < b.t_us; });
  std::vector<judge::Interval> out;
  std::map<std::string, int> counts;
  bool open = false;
  std::int64_t since = 0;
  const auto close = [&](std::int64_t at) {
    const judge::Interval clipped{std::max(since, within.from), std::min(at, within.to)};
    if (clipped.from < clipped.to) out.push_back(clipped);
    open = false;
  };
  for (std::size_t i = 0; i < edges.size();) {
    const std::int64_t at = edges[i].t_us;
    for (; i < edges.size() && edges[i].t_us == at; ++i) counts[edges[i].kind] += edges[i].delta;
    const bool now = holds(counts);
    if (now && !open) since = at;
    open = open || now;
    if (!now && open) close(at);
  }
  if (open) close(judge::kForever);
  return out;
}

// Signers and coordinators that went over to another share epoch sign with each other alone.
bool can_sign(const ClusterPlan& plan, std::map<std::string, int>& up) {
  const bool log = plan.log != "etcd" || up["etcd"] >= plan.etcd / 2 + 1;
  if (!log || up["ledger"] < 1) return false;
  return std::any_of(up.begin(), up.end(), [&](const auto& kind) {
    if (role_of(kind.first) != "signer" || kind.second < plan.threshold) return false;
    const auto coordinators = up.find("coordinator" + kind.first.substr(sizeof "signer" - 1));
    return coordinators != up.end() && coordinators->second >= 1;
  });
}

bool can_pay_without(const ClusterPlan& plan, const judge::NameSet& names) {
  std::map<std::string, int> up{{"signer", plan.signers},
                                {"coordinator", plan.coordinators},
                                {"ledger", plan.ledgers},
                                {"etcd", plan.etcd}};
  for (const std::string& name : names) --up[role_of(name)];
  return can_sign(plan, up);
}

// The list stays sorted and without overlaps, also if a record has a cut end before it began.
void remove_time(std::vector<judge::Interval>& list, const judge::Interval& removed) {
  if (removed.to < removed.from) return;
  std::vector<judge::Interval> left;
  for (const judge::Interval& one : list) {
    if (one.from < removed.from) left.push_back({one.from, std::min(one.to, removed.from)});
    if (one.to > removed.to) left.push_back({std::max(one.from, removed.to), one.to});
  }
  list = std::move(left);
}

}  // namespace

Timelines::Timelines(const History& history) : history_(history) {
  build_up(history);
  build_gone(history);
  for (const auto& [name, list] : up_) {
    if (!name.starts_with("etcd-")) continue;
    for (const judge::Interval& i : list) {
      if (i.to != judge::kForever) etcd_losses_.push_back(i.to);
    }
  }
  std::sort(etcd_losses_.begin(), etcd_losses_.end());
}

void Timelines::build_up(const History& history) {
  const judge::Events& events = history.events;
  std::vector<Turn> turns;
  const auto excusing = excuses(history);
  for (const judge::UpDown& e : events.up_down) {
    if (e.up || e.halted || excused(excusing, e))
      turns.push_back({e.t_us, e.at.line, e.name, e.up, 0});
  }
  for (const judge::Exited& e : events.exited)
    turns.push_back({e.t_us, e.at.line, e.name, false, 0});
  std::set<std::uint64_t> network_faults;  // their victims keep running
  for (const judge::FaultRecord& fault : history.faults) {
    if (judge::hits_network(fault)) network_faults.insert(fault.fault_id);
  }
  for (const judge::FaultMoment& e : events.moments) {
    if (e.moment == "hit" || (e.moment == "sent" && !network_faults.contains(e.fault_id)))
      turns.push_back({e.t_us, e.at.line, e.name, false, 0});
  }
  in_order(turns);
  up_ = intervals(turns);
  const auto works_without = [&](const judge::NameSet& names) {
    return can_pay_without(history.plan(), names);
  };
  for (judge::NetworkCut cut : judge::network_cuts(history, works_without)) {
    if (cut.time.to != judge::kForever) cut.time.to += kReconnectUs;
    for (const std::string& name : cut.unreachable) remove_time(up_[name], cut.time);
  }
}

void Timelines::build_gone(const History& history) {
  const judge::Events& events = history.events;
  std::vector<Turn> turns;  // here `up` means: begins to be gone
  const auto signer = [](const std::string& name) { return name.starts_with("signer-"); };
  for (const judge::Exited& e : events.exited) {
    if (signer(e.name)) turns.push_back({e.t_us, e.at.line, e.name, true, 0});
  }
  for (const judge::FaultMoment& e : events.moments) {
    if (signer(e.name) && e.moment == "stopped")
      turns.push_back({e.t_us, e.at.line, e.name, true, 0});
    if (signer(e.name) && e.moment == "continued")
      turns.push_back({e.t_us, e.at.line, e.name, false, kContinueSlackUs});
  }
  for (const judge::UpDown& e : events.up_down) {
    if (signer(e.name) && e.up)
      turns.push_back({e.t_us, e.at.line, e.name, false, kContinueSlackUs});
  }
  for (const judge::ProcessSpawned& e : events.spawned) {
    if (signer(e.name)) turns.push_back({e.t_us, e.at.line, e.name, false, 0});
  }
  for (const judge::FaultRecord& fault : history.faults) {
    const auto keyless = without_key(history, fault);
    if (!keyless) continue;
    turns.push_back({keyless->from, fault.at.line, fault.victim, true, 0});
    if (!ended_within(history, fault.victim, *keyless))
      turns.push_back({keyless->to, fault.at.line, fault.victim, false, kContinueSlackUs});
  }
  in_order(turns);
  gone_ = intervals(turns);
}

bool Timelines::up_throughout(const std::string& name, std::int64_t from, std::int64_t to) const {
  const auto found = up_.find(name);
  return found != up_.end() && judge::one_contains(found->second, from, to);
}

// "signer-2": a signer of share epoch 2.
std::string Timelines::kind(const std::string& name, std::int64_t from) const {
  const std::uint64_t epoch = epoch_at(history_, name, from);
  return role_of(name) + (epoch == 0 ? "" : "-" + std::to_string(epoch));
}

std::size_t Timelines::steady_for(const std::string& coordinator, std::int64_t from,
                                  std::int64_t to) const {
  const std::uint64_t epoch = epoch_at(history_, coordinator, to);
  std::size_t count = 0;
  for (const auto& [name, list] : up_)
    count += role_of(name) == "signer" && epoch_at(history_, name, from) == epoch &&
                     up_throughout(name, from, to)
                 ? 1
                 : 0;
  return count;
}

std::size_t Timelines::steady(const std::string& role, std::int64_t from, std::int64_t to) const {
  std::size_t count = 0;
  for (const auto& [name, list] : up_)
    count += role_of(name) == role && up_throughout(name, from, to) ? 1 : 0;
  return count;
}

std::vector<judge::Interval> Timelines::quorate(const ClusterPlan& plan,
                                                judge::Interval within) const {
  return sweep(up_, within, [this](const auto& name, auto from) { return kind(name, from); },
               [&](std::map<std::string, int>& up) { return can_sign(plan, up); });
}

std::vector<judge::Interval> Timelines::quorate_with_node(const ClusterPlan& plan,
                                                   judge::Interval within) const {
  return sweep(up_, within, [this](const auto& name, auto from) { return kind(name, from); },
               [&](std::map<std::string, int>& up) {
                 return can_sign(plan, up) && up["bitcoind"] >= 1;
               });
}

std::vector<judge::Interval> Timelines::quorum_lost(const ClusterPlan& plan,
                                             judge::Interval within) const {
  return sweep(gone_, within, [](const auto& name, auto) { return role_of(name); },
               [&](std::map<std::string, int>& gone) {
                 return gone["signer"] > plan.signers - plan.threshold;
               });
}

scratch::Index<scratch::Text, std::int64_t> first_signed(const History& history) {
  scratch::Index<scratch::Text, std::int64_t> out;
  const auto note = [&](scratch::Text id, std::int64_t t_us) {
    const auto [found, first] = out.emplace(id, t_us);
    if (!first) found->second = std::min(found->second, t_us);
  };
  const std::int64_t enough = state_rank("signed");
  for (const SignedApplied& e : history.events.signed_applied) note(e.withdrawal_id, e.t_us);
  for (const BroadcastEvent& e : history.events.broadcasts) note(e.withdrawal_id, e.t_us);
  for (const BroadcastResult& e : history.events.broadcast_results) note(e.withdrawal_id, e.t_us);
  for (const Answered& e : history.events.answers) {
    if (!e.id.empty() && state_rank(e.state) >= enough) note(e.id, e.t_us);
  }
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.ok() && !op.id.empty() && state_rank(op.state) >= enough) note(op.id, op.answered_us);
  }
  return out;
}

scratch::Index<scratch::Text, scratch::Text> ids_by_key(const History& history) {
  scratch::Index<scratch::Text, scratch::Text> out;
  for (const Replica& replica : history.replicas) {
    for (const WithdrawalRow& row : replica.withdrawals) out.emplace(row.key, row.withdrawal_id);
  }
  for (const judge::RecordedOperation& op : history.operations) {
    if (op.ok() && !op.id.empty() && !op.conflict()) out.emplace(op.key, op.id);
  }
  return out;
}

}  // namespace roulette::chaos::cluster
