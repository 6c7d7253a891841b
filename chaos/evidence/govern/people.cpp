// See people.h.
#include "chaos/evidence/govern/people.h"

#include <algorithm>
#include <array>
#include <set>

#include "chaos/evidence/govern/acts.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {
namespace {

constexpr std::array kRoles{Role::Viewer, Role::Operator, Role::Approver, Role::Auditor};
constexpr char kFormat[] = "roulette-people";
constexpr std::array kScopes{"system", "cluster"};  // the first always needs approval

Error wrong(const std::string& what) {
  return Error{ErrorKind::Usage, "people: " + what};
}

bool is_name(const std::string& name) {
  constexpr std::string_view kAllowed = "abcdefghijklmnopqrstuvwxyz0123456789-_.";
  return name.size() <= kLongestName && consists_of(name, kAllowed);
}

Result<Person> read_person(const json& object) {
  Person person;
  person.name = object.at("name").get<std::string>();
  if (!is_name(person.name))
    return wrong("'" + person.name + "' is not a valid name: use a-z, 0-9, '-', '_' and '.'");
  const auto role = role_of(object.at("role").get<std::string>());
  if (!role) return wrong(person.name + ": the role must be viewer, operator, approver or auditor");
  person.role = *role;
  const auto key = array_from_hex<32>(object.at("public_key").get<std::string>());
  if (!key) return wrong(person.name + ": public_key must be 64 hex digits (Ed25519)");
  person.key = *key;
  if (object.size() != 3)
    return wrong(person.name + ": only name, role and public_key are allowed");
  return person;
}

std::size_t count(const People& people, Role role) {
  return static_cast<std::size_t>(std::count_if(
      people.all.begin(), people.all.end(), [&](const Person& one) { return one.role == role; }));
}

Status check(const People& people) {
  std::set<std::string> names;
  std::set<crypto::Ed25519PublicKey> keys;
  for (const Person& person : people.all) {
    if (!names.insert(person.name).second) return wrong(person.name + " is listed twice");
    // Else one person could approve as two.
    if (!keys.insert(person.key).second)
      return wrong(person.name + " has the same key as another person: each needs their own");
  }
  if (people.all.size() > kMostPeople)
    return wrong("more than " + std::to_string(kMostPeople) + " people");
  if (count(people, Role::Operator) == 0) return wrong("at least one person must be an operator");
  const std::size_t approvers = count(people, Role::Approver);
  if (people.approvals_needed == 0 || people.approvals_needed > approvers)
    return wrong("approvals_needed is " + std::to_string(people.approvals_needed) +
                 "; it must be from 1 to the number of approvers, " + std::to_string(approvers));
  return {};
}

}  // namespace

const char* role_word(Role role) {
  constexpr std::array kWords{"viewer", "operator", "approver", "auditor"};
  return kWords.at(static_cast<std::size_t>(role));
}

std::optional<Role> role_of(std::string_view word) {
  const auto found = std::find_if(kRoles.begin(), kRoles.end(),
                                  [&](Role role) { return word == role_word(role); });
  return found == kRoles.end() ? std::nullopt : std::optional(*found);
}

const Person* People::by_name(std::string_view name) const {
  const auto found = std::find_if(all.begin(), all.end(),
                                  [&](const Person& person) { return person.name == name; });
  return found == all.end() ? nullptr : &*found;
}

const Person* People::by_key(const crypto::Ed25519PublicKey& key) const {
  const auto found =
      std::find_if(all.begin(), all.end(), [&](const Person& person) { return person.key == key; });
  return found == all.end() ? nullptr : &*found;
}

std::vector<std::string> People::approvals_for() const {
  return {kScopes.begin(), clusters_too ? kScopes.end() : kScopes.begin() + 1};
}

bool People::exempts(const json& scope) const {
  return std::any_of(kScopes.begin() + approvals_for().size(), kScopes.end(),
                     [&](const char* exempt) { return scope == exempt; });
}

Result<People> read_people(const json& object) {
  try {
    if (object.at("format") != kFormat || object.at("version") != 1)
      return wrong(std::string("the format must be '") + kFormat + "', version 1");
    if (object.size() != 5)
      return wrong("the keys must be format, version, approvals_needed, approvals_for and people");
    People people;
    const json& needed = object.at("approvals_needed");
    if (!needed.is_number_unsigned() || needed > kMostPeople)
      return wrong("approvals_needed must be a number of people");
    people.approvals_needed = needed.get<std::uint32_t>();
    people.clusters_too = object.at("approvals_for").size() > 1;
    if (object.at("approvals_for") != json(people.approvals_for()))
      return wrong("approvals_for must be [\"system\"] or [\"system\", \"cluster\"]");
    for (const json& one : object.at("people")) {
      Result<Person> person = read_person(one);
      if (!person) return person.error();
      people.all.push_back(std::move(person).value());
    }
    if (const Status sound = check(people); !sound) return sound.error();
    if (people_json(people) != object) return wrong("public keys must be lower-case hex");
    return people;
  } catch (const json::exception& error) {
    return wrong(error.what());
  }
}

json people_json(const People& people) {
  json all = json::array();
  for (const Person& person : people.all)
    all.push_back({{"name", person.name},
                   {"role", role_word(person.role)},
                   {"public_key", to_hex(person.key)}});
  return {{"format", kFormat},
          {"version", 1},
          {"approvals_needed", people.approvals_needed},
          {"approvals_for", people.approvals_for()},
          {"people", std::move(all)}};
}

bool may(Role role, std::string_view act) {
  const bool runs = role == Role::Operator;
  if (act == acts::kCreated || act == acts::kRefused || act == acts::kLeverEngaged ||
      act == acts::kLeverFound || act == acts::kPeopleProposed || act == acts::kPeopleAgreed)
    return true;
  if (act == acts::kApproved) return role == Role::Approver;
  if (act == acts::kCheckpoint) return role == Role::Approver || role == Role::Auditor;
  if (act == acts::kLeverReleased) return runs || role == Role::Approver;
  return runs && (act == acts::kPlanned || act == acts::kOrdered || act == acts::kRan ||
                  act == acts::kStopped || act == acts::kEnded || act == acts::kProvisioned ||
                  act == acts::kTokensChanged || act == acts::kJudged);
}

}  // namespace roulette::chaos::evidence::govern
