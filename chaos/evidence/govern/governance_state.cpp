// See governance_state.h.
#include "chaos/evidence/govern/governance_state.h"

#include <algorithm>
#include <utility>

#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/exploration_plan.h"
#include "chaos/evidence/govern/people_change.h"
#include "chaos/evidence/govern/search_plan.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"

namespace roulette::chaos::evidence::govern {
namespace {

Error refused(const std::string& why) {
  return Error{ErrorKind::Refused, why};
}

// What a run does, in the order in which a difference is reported: a changed file changes more.
constexpr std::pair<const char*, const char*> kDeed[] = {
    {"kind", "kind of system"},
    {"experiment", "experiment file (SHA-256)"},
    {"seed", "seed"},
    {"duration_s", "duration"},
    {"place", "machine or folder"},
    {"targets", "list of targets"},
    {"blast_radius", "blast radius"},
    {"schedule", "schedule"}};

std::string number(std::uint64_t value) {
  return std::to_string(value);
}

bool allows_many_runs(const Plan& plan) {
  return plan.facts.contains(kSearch) || plan.facts.contains(kExplore);
}

// Why this run is not part of the search; empty when it is.
std::string search_defect(const json& plan, const json& deed,
                          const std::set<std::uint64_t>& used_seeds) {
  for (const char* key : {"kind", "duration_s", "place"})
    if (deed.at(key) != plan.at(key)) return std::string("is for another ") + key;
  const json& steps = plan.at(kSearch);
  if (std::none_of(steps.begin(), steps.end(), [&](const json& step) {
        return step.at("experiment") == deed.at("experiment");
      }))
    return "has no such step: any change needs a new plan";
  for (const auto& [group, most] : deed.at("blast_radius").items()) {
    const auto allowed = plan.at("blast_radius").find(group);
    if (allowed == plan.at("blast_radius").end() || most > *allowed)
      return "allows fewer of " + group + " to be down at once";
  }
  const std::uint64_t first = plan.at("seed"), seed = deed.at("seed");
  if (seed <= first || seed - first > kMostSearchRuns)
    return "allows only the " + std::to_string(kMostSearchRuns) + " seeds above its own";
  if (used_seeds.contains(seed)) return "was run with this seed before";
  return "";
}

}  // namespace

Status GovernanceState::take(const AuditEntry& entry) {
  if (entry.number == 1 || entry.act == acts::kCreated) return create(entry);
  const Person* person = people_.by_name(entry.who);
  if (person == nullptr) return refused(entry.who + " is not registered in this log");
  if (!may(Role::Operator, entry.act) && !may(Role::Approver, entry.act))
    return refused("this release does not know the act '" + entry.act + "': use a newer one");
  if (!may(person->role, entry.act))
    return refused(entry.who + " is " + role_word(person->role) + ", a role that may not log '" +
                   entry.act + "'");
  if (entry.at < last_at_) return refused("it is older than the entry before it");
  Status taken;
  try {
    taken = check_order(entry);
    if (taken) taken = act(entry);
  } catch (const json::exception&) {
    return refused("its facts are not valid for '" + entry.act + "'");
  }
  if (taken) last_at_ = entry.at;
  return taken;
}

Status GovernanceState::act(const AuditEntry& entry) {
  if (entry.act == acts::kPlanned) return plan(entry);
  if (entry.act == acts::kApproved) return approve(entry);
  if (entry.act == acts::kRan) return run(entry);
  if (entry.act == acts::kStopped || entry.act == acts::kEnded) return close(entry);
  if (entry.act == acts::kJudged) return judge(entry);
  if (entry.act == acts::kLeverReleased) return release(entry);
  if (entry.act == acts::kOrdered) return order(entry);
  if (entry.act == acts::kPeopleProposed) return propose(entry);
  if (entry.act == acts::kPeopleAgreed) return agree(entry);
  if (entry.act == acts::kLeverEngaged || entry.act == acts::kLeverFound) engage(entry);
  return {};
}

Status GovernanceState::order(const AuditEntry& entry) {
  for (const auto& [key, what] : kDeed)
    if (!entry.facts.contains(key))
      return refused(std::string("the order does not state its ") + what);
  const auto key = array_from_hex<32>(entry.facts.at("key").get<std::string>());
  if (!key || signer(*key)) return refused("an order needs a new key of 64 hex digits");
  orders_[entry.number] = {entry.facts, entry.who, *key, false};
  return {};
}

// What its key may sign: the one run that was ordered, from its beginning to its end.
Status GovernanceState::check_order(const AuditEntry& entry) const {
  const std::uint64_t which = unsigned_member(entry.facts, kOrder);
  if (which == 0) return {};
  const auto found = orders_.find(which);
  const std::string name = "order " + number(which);
  if (found == orders_.end() || found->second.by != entry.who)
    return refused("there is no " + name + " of " + entry.who);
  if (entry.act == acts::kRefused || entry.act == acts::kLeverFound) return {};
  if (entry.act == acts::kStopped || entry.act == acts::kEnded || entry.act == acts::kJudged) {
    const auto run = runs_.find(unsigned_member(entry.facts, "run"));
    if (run != runs_.end() && run->second.order == which) return {};
    return refused(name + " is for another run");
  }
  if (entry.act != acts::kRan) return refused("an order's key may sign only its run");
  if (found->second.used) return refused(name + " was already used or withdrawn");
  for (const auto& [key, what] : kDeed)
    if (entry.facts.at(key) != found->second.deed.at(key))
      return refused(name + " is for another " + what);
  return {};
}

Status GovernanceState::withdraw(const AuditEntry& entry) {
  const std::uint64_t which = unsigned_member(entry.facts, kWithdrawn);
  const auto found = orders_.find(which);
  if (found == orders_.end() || found->second.by != entry.who)
    return refused("there is no order " + number(which) + " of " + entry.who);
  if (found->second.used) return refused("order " + number(which) + " was already used");
  found->second.used = true;
  return {};
}

void GovernanceState::engage(const AuditEntry& entry) {
  const std::string reason = entry.facts.at("reason").get<std::string>();
  if (lever_) return;  // the first one counts
  lever_ = Engaged{entry.number, entry.act == acts::kLeverEngaged ? entry.who : "", reason};
}

Status GovernanceState::plan(const AuditEntry& entry) {
  for (const auto& [key, what] : kDeed) {
    if (!entry.facts.contains(key))
      return refused(std::string("the plan does not state its ") + what);
  }
  const json& from = entry.facts.at("from");
  const json& until = entry.facts.at("until");
  if (!from.is_number_integer() || !until.is_number_integer() || until <= from)
    return refused("its time window ends before it begins");
  if (entry.facts.contains(kExplore) && !is_valid_exploration(entry.facts))
    return refused("the plan does not state the bounds of its exploration");
  plans_[entry.number] = {entry.facts, entry.who, entry.hash, {}, 0, {}};
  return {};
}

Status GovernanceState::approve(const AuditEntry& entry) {
  const std::uint64_t which = unsigned_member(entry.facts, "plan");
  const auto found = plans_.find(which);
  if (found == plans_.end()) return refused("there is no plan " + number(which));
  Plan& plan = found->second;
  if (entry.facts.at("plan_hash") != to_hex(plan.hash))
    return refused("the hash does not match plan " + number(which));
  if (plan.run != 0)
    return refused("plan " + number(which) + " was used by run " + number(plan.run));
  if (entry.at >= plan.facts.at("until").get<std::int64_t>())
    return refused("the time window of plan " + number(which) + " is over");
  if (!plan.approvers.insert(entry.who).second)
    return refused(entry.who + " has approved plan " + number(which) + " already");
  if (needs_approval(plan.facts) && plan.approvers.size() >= people_.approvals_needed)
    plan.was_approved = true;
  return {};
}

bool GovernanceState::needs_approval(const json& deed) const {
  return !people_.exempts(deed.at("kind"));
}

std::string GovernanceState::plan_defect(std::uint64_t which, const json& deed,
                                         std::int64_t at) const {
  const std::string name = "plan " + number(which);
  const auto found = plans_.find(which);
  if (found == plans_.end()) return "there is no " + name;
  const Plan& plan = found->second;
  if (allows_many_runs(plan)) {
    const std::string defect = plan.facts.contains(kExplore)
                                   ? exploration_defect(plan.facts, deed, remaining_s(which))
                                   : search_defect(plan.facts, deed, plan.seeds);
    if (!defect.empty()) return name + " " + defect;
  } else {
    for (const auto& [key, what] : kDeed) {
      if (!deed.contains(key) || deed.at(key) != plan.facts.at(key))
        return name + " is for another " + what + ": any change needs a new plan";
    }
    if (plan.run != 0)
      return name + " was used by run " + number(plan.run) + ": request a new plan";
  }
  if (at < plan.facts.at("from").get<std::int64_t>())
    return "the time window of " + name + " has not begun";
  if (at >= plan.facts.at("until").get<std::int64_t>())
    return "the time window of " + name + " is over";
  if (plan.approvers.size() < people_.approvals_needed)
    return name + " has " + std::to_string(plan.approvers.size()) + " of " +
           std::to_string(people_.approvals_needed) + " approvals";
  return "";
}

std::uint64_t GovernanceState::remaining_s(std::uint64_t which) const {
  std::uint64_t left = unsigned_member(plans_.at(which).facts, "duration_s");
  for (const auto& [entry, one] : runs_) {
    if (one.plan != which) continue;
    const std::uint64_t took =
        one.ended == 0 ? one.duration_s : static_cast<std::uint64_t>(one.ended - one.at);
    left -= std::min(left, std::max<std::uint64_t>(took, 1));
  }
  return left;
}

bool GovernanceState::is_used_up(std::uint64_t which) const {
  const Plan& planned = plans_.at(which);
  if (planned.facts.contains(kExplore)) return remaining_s(which) == 0;
  return planned.run != 0 && !allows_many_runs(planned);
}

Status GovernanceState::run(const AuditEntry& entry) {
  if (lever_)
    return refused("the lever is engaged" + (lever_->who.empty() ? "" : " by " + lever_->who) +
                   ": " + lever_->reason);
  const std::uint64_t which = unsigned_member(entry.facts, "plan");
  if (which == 0 && needs_approval(entry.facts))
    return refused("it needs a plan with " + std::to_string(people_.approvals_needed) +
                   " approvals, and this file has none");
  if (which != 0) {
    const std::string defect = plan_defect(which, entry.facts, entry.at);
    if (!defect.empty()) return refused(defect);
    plans_.at(which).run = entry.number;
    plans_.at(which).seeds.insert(entry.facts.at("seed").get<std::uint64_t>());
  }
  const std::uint64_t ordered = unsigned_member(entry.facts, kOrder);
  if (ordered != 0) orders_.at(ordered).used = true;
  runs_[entry.number] = {entry.who, which, ordered,
                         entry.at,  0,     unsigned_member(entry.facts, "duration_s")};
  if (which != 0) runs_[entry.number].approvers = plans_.at(which).approvers;
  return {};
}

Status GovernanceState::close(const AuditEntry& entry) {
  if (entry.act == acts::kStopped && entry.facts.contains(kWithdrawn)) return withdraw(entry);
  const std::uint64_t which = unsigned_member(entry.facts, "run");
  const auto found = runs_.find(which);
  if (found == runs_.end()) return refused("there is no run " + number(which));
  if (found->second.who != entry.who)
    return refused("run " + number(which) + " is " + found->second.who + "'s");
  if (found->second.ended != 0) return refused("run " + number(which) + " has ended");
  if (entry.act != acts::kEnded) return {};
  found->second.ended = entry.at;
  found->second.ended_entry = entry.number;
  return {};
}

Status GovernanceState::judge(const AuditEntry& entry) {
  const auto found = runs_.find(unsigned_member(entry.facts, "run"));
  if (found == runs_.end() || found->second.who != entry.who || found->second.ended_entry == 0)
    return refused("it names no ended run of " + entry.who);
  if (found->second.judged_entry != 0)
    return refused("run " + number(found->first) + " already has a verdict");
  const std::string verdict = string_member(entry.facts, "verdict");
  const std::string digest = string_member(entry.facts, "journal");
  const bool stated = (verdict == "pass" || verdict == "fail" || verdict == "inconclusive") &&
                      digest.size() == 64 && consists_of(digest, "0123456789abcdef");
  if (!stated && verdict != kNoVerdict) return refused("it does not state a verdict and a digest");
  found->second.judged_entry = entry.number;
  return {};
}

Status GovernanceState::release(const AuditEntry& entry) {
  if (!lever_) return refused("the lever is not engaged");
  if (lever_->who == entry.who) return refused("the lever must be released by another person");
  if (lever_->who.empty() && people_.by_name(entry.who)->role != Role::Approver)
    return refused("only an approver can release a lever that was engaged anonymously");
  lever_.reset();
  return {};
}

// ---- the people, and how they change ----

Status GovernanceState::create(const AuditEntry& entry) {
  if (entry.number != 1 || entry.act != acts::kCreated)
    return refused("only the first entry may list the people, and it must");
  const json people_there = entry.facts.value("people", json());
  const Result<People> people = read_people(people_there);
  if (!people) return people.error();
  if (people->by_name(entry.who) == nullptr)
    return refused(entry.who + " is not registered in this log");
  people_ = *people;
  last_at_ = entry.at;
  return {};
}

std::optional<Signer> GovernanceState::signer(const crypto::Ed25519PublicKey& key) const {
  if (const Person* person = people_.by_key(key)) return Signer{person->name, 0};
  for (const auto& [number, order] : orders_)
    if (order.key == key) return Signer{order.by, number};
  return std::nullopt;
}

const crypto::Ed25519PublicKey* GovernanceState::key_for(const std::string& who,
                                                         const json& facts) const {
  if (facts.contains(kOrder)) {
    const auto order = orders_.find(unsigned_member(facts, kOrder));
    return order == orders_.end() ? nullptr : &order->second.key;
  }
  const Person* person = people_.by_name(who);
  return person == nullptr ? nullptr : &person->key;
}

Status GovernanceState::propose(const AuditEntry& entry) {
  const Result<People> next = read_people(entry.facts.at("people"));
  if (!next) return next.error();
  if (people_json(*next) == people_json(people_)) return refused("the proposal changes nothing");
  for (const auto& [number, order] : orders_)
    if (next->by_key(order.key) != nullptr)
      return refused("it reuses the key of order " + std::to_string(number));
  proposals_[entry.number] = {*next, entry.who, entry.hash, {entry.who}};
  return {};
}

Status GovernanceState::agree(const AuditEntry& entry) {
  const json& which = entry.facts.at("proposal");
  const auto found =
      which.is_number_unsigned() ? proposals_.find(which.get<std::uint64_t>()) : proposals_.end();
  if (found == proposals_.end())
    return refused("there is no open proposal " + which.dump() +
                   ": an accepted change closes all other proposals");
  Proposal& proposal = found->second;
  if (entry.facts.at("proposal_hash") != to_hex(proposal.hash))
    return refused("the hash does not match proposal " + which.dump());
  if (!proposal.signers.insert(entry.who).second)
    return refused(entry.who + " has signed proposal " + which.dump() + " already");
  if (change_lacks(people_, proposal.people, proposal.signers).empty())
    put_in_force(People(proposal.people));
  return {};
}

// What somebody allowed who may no longer, or not with this key, is allowed no more.
void GovernanceState::put_in_force(const People& next) {
  const std::set<std::string> changed = changed_people(people_, next);
  for (auto& [number, plan] : plans_)
    if (plan.run == 0 || allows_many_runs(plan))
      std::erase_if(plan.approvers, [&](const std::string& who) { return changed.contains(who); });
  for (auto& [number, order] : orders_) order.used = order.used || changed.contains(order.by);
  people_ = next;
  proposals_.clear();
}

}  // namespace roulette::chaos::evidence::govern
