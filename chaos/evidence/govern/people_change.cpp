// See people_change.h.
#include "chaos/evidence/govern/people_change.h"

namespace roulette::chaos::evidence::govern {
namespace {

constexpr std::size_t kLeastOthers = 2;  // one person alone replaces nobody

struct Say {
  std::size_t people = 0, operators = 0, approvers = 0;
  void count(const Person& person) {
    ++people;
    operators += person.role == Role::Operator ? 1 : 0;
    approvers += person.role == Role::Approver ? 1 : 0;
  }
  [[nodiscard]] bool could_run(const People& now) const {
    return operators >= 1 && approvers >= now.approvals_needed;
  }
};

}  // namespace

std::set<std::string> changed_people(const People& now, const People& next) {
  std::set<std::string> out;
  for (const Person& person : now.all) {
    const Person* then = next.by_name(person.name);
    if (then == nullptr || then->key != person.key || then->role != person.role)
      out.insert(person.name);
  }
  return out;
}

std::string change_lacks(const People& now, const People& next,
                         const std::set<std::string>& signers) {
  const std::set<std::string> changed = changed_people(now, next);
  Say others, have;
  for (const Person& person : now.all) {
    if (changed.contains(person.name)) continue;
    others.count(person);
    if (signers.contains(person.name)) have.count(person);
  }
  if (have.could_run(now)) return "";
  if (others.could_run(now))
    return "it needs signatures of 1 operator and " + std::to_string(now.approvals_needed) +
           " of the approvers whom it does not change; operators so far: " +
           std::to_string(have.operators) + ", approvers: " + std::to_string(have.approvers);
  if (changed.size() > 1 || others.people < kLeastOthers)
    return "too few people would stay unchanged: change one person at a time, or create a new "
           "governance folder";
  if (have.people == others.people) return "";
  return "all other people must sign: " + std::to_string(have.people) + " of " +
         std::to_string(others.people) + " have";
}

}  // namespace roulette::chaos::evidence::govern
