// Who the people of an audit log are, and how they change. See standing.h.
#include "chaos/govern/acts.h"
#include "chaos/govern/people_change.h"
#include "chaos/govern/search_plan.h"
#include "chaos/govern/standing.h"
#include "common/base/json_text.h"

namespace roulette::govern {
namespace {

using nlohmann::json;

Error refused(const std::string& why) {
  return Error{ErrorKind::Refused, why};
}

}  // namespace

Status Standing::found(const Entry& entry) {
  if (entry.number != 1 || entry.act != acts::kFounded)
    return refused("the first entry, and no other, names the people");
  const json people_there = entry.facts.value("people", json());
  const Result<People> people = read_people(people_there);
  if (!people) return people.error();
  if (people->by_name(entry.who) == nullptr) return refused(entry.who + " is none of the people");
  people_ = *people;
  last_at_ = entry.at;
  return {};
}

std::optional<Signer> Standing::signer(const crypto::Ed25519PublicKey& key) const {
  if (const Person* person = people_.by_key(key)) return Signer{person->name, 0};
  for (const auto& [number, order] : orders_)
    if (order.key == key) return Signer{order.by, number};
  return std::nullopt;
}

const crypto::Ed25519PublicKey* Standing::key_for(const std::string& who, const json& facts) const {
  if (facts.contains(kOrder)) {
    const auto order = orders_.find(unsigned_member(facts, kOrder));
    return order == orders_.end() ? nullptr : &order->second.key;
  }
  const Person* person = people_.by_name(who);
  return person == nullptr ? nullptr : &person->key;
}

Status Standing::propose(const Entry& entry) {
  const Result<People> next = read_people(entry.facts.at("people"));
  if (!next) return next.error();
  if (people_json(*next) == people_json(people_)) return refused("these are the people already");
  for (const auto& [number, order] : orders_)
    if (next->by_key(order.key) != nullptr)
      return refused("a key of order " + std::to_string(number));
  proposals_[entry.number] = {*next, entry.who, entry.hash, {entry.who}};
  return {};
}

Status Standing::agree(const Entry& entry) {
  const json& which = entry.facts.at("proposal");
  const auto found =
      which.is_number_unsigned() ? proposals_.find(which.get<std::uint64_t>()) : proposals_.end();
  if (found == proposals_.end())
    return refused("there is no open proposal " + which.dump() +
                   ": a change that came into force ends the others");
  Proposal& proposal = found->second;
  if (entry.facts.at("proposal_hash") != to_hex(proposal.hash))
    return refused("the hash is not that of proposal " + which.dump());
  if (!proposal.signers.insert(entry.who).second)
    return refused(entry.who + " has signed proposal " + which.dump() + " already");
  if (change_lacks(people_, proposal.people, proposal.signers).empty())
    put_in_force(People(proposal.people));
  return {};
}

// What somebody allowed who may no longer, or not with this key, is allowed no more.
void Standing::put_in_force(const People& next) {
  const std::set<std::string> changed = changed_people(people_, next);
  for (auto& [number, plan] : plans_)
    if (plan.run == 0 || plan.facts.contains(kSearch))
      std::erase_if(plan.approvers, [&](const std::string& who) { return changed.contains(who); });
  for (auto& [number, order] : orders_) order.used = order.used || changed.contains(order.by);
  people_ = next;
  proposals_.clear();
}

}  // namespace roulette::govern
