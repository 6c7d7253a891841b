// Who takes part in experiments under rules, by role and key, and which act each role may do.
//
// Invariant: of People that read_people() returned every name and every key stands there once, one
// can run, enough can approve, and whoever engages the lever, somebody else can release it. Whether
// two names are two persons nobody can see here.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/result.h"
#include "common/crypto/ed25519.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::govern {

inline constexpr std::size_t kMostPeople = 100;
inline constexpr std::size_t kLongestName = 64;

enum class Role : std::uint8_t { Viewer, Operator, Approver, Auditor };
[[nodiscard]] const char* role_word(Role role);  // "viewer", ...
[[nodiscard]] std::optional<Role> role_of(std::string_view word);

struct Person {
  std::string name;  // lower-case letters, digits, '-', '_', '.'
  Role role = Role::Viewer;
  crypto::Ed25519PublicKey key{};
};

struct People {
  std::uint32_t approvals_needed = 2;  // of different approvers, for one run
  bool clusters_too = false;           // runs on a cluster of the tool's own need approval as well
  std::vector<Person> all;

  [[nodiscard]] const Person* by_name(std::string_view name) const;  // null: nobody
  [[nodiscard]] const Person* by_key(const crypto::Ed25519PublicKey& key) const;
  [[nodiscard]] std::vector<std::string> approvals_for() const;  // approval scopes (outline.h)
  // Whether runs of this scope need no approval. An unknown scope is never exempt.
  [[nodiscard]] bool exempts(const json& scope) const;
};

// `{format: "roulette-people", version: 1, approvals_needed, approvals_for: ["system", "cluster"],
// people: [{name, role, public_key}]}`. Usage, with what to write instead.
[[nodiscard]] Result<People> read_people(const json& object);
[[nodiscard]] json people_json(const People& people);

// Acts are words of the audit log (audit_log.h). False for a word that is none.
[[nodiscard]] bool may(Role role, std::string_view act);

}  // namespace roulette::chaos::evidence::govern
