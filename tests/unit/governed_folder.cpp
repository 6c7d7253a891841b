// See governed_folder.h.
#include "tests/unit/governed_folder.h"

#include <cstdlib>
#include <fstream>

#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/governed_run.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "common/base/assert.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::evidence::govern::test {
namespace {

namespace fs = std::filesystem;

constexpr std::pair<const char*, Role> kPeople[] = {
    {"ada", Role::Operator},   {"alan", Role::Operator}, {"bob", Role::Approver},
    {"carol", Role::Approver}, {"dan", Role::Approver},  {"vera", Role::Viewer},
    {"otto", Role::Auditor}};

}  // namespace

std::shared_ptr<const crypto::Ed25519Key> key_of(const std::string& name) {
  const Hash32 seed = crypto::sha256(as_bytes(name));
  auto key = crypto::Ed25519Key::from_seed(Secret<32>(seed));
  return std::make_shared<const crypto::Ed25519Key>(std::move(key).value());
}

GovernedFolder::GovernedFolder(bool clusters_too) {
  std::string name = (fs::temp_directory_path() / "roulette-govern-XXXXXX").string();
  ROULETTE_ASSERT(::mkdtemp(name.data()) != nullptr);
  path = name;
  People people;
  people.clusters_too = clusters_too;
  for (const auto& [who, role] : kPeople)
    people.all.push_back({who, role, key_of(who)->public_key()});
  ROULETTE_ASSERT(create_log(actor("ada"), people).ok());
}

GovernedFolder::~GovernedFolder() {
  std::error_code ignored;
  fs::remove_all(path, ignored);
}

Actor GovernedFolder::actor(const std::string& name) const {
  return {path, key_of(name), [this] { return now; }};
}

std::string GovernedFolder::log() const {
  return log_text(path).value();
}

void GovernedFolder::put_log(const std::string& text) const {
  std::ofstream(path / kLogFile, std::ios::binary) << text;
}

std::uint64_t GovernedFolder::plan(const experiment::Experiment& experiment) const {
  json facts = plan_facts(experiment, experiment::draw_schedule(experiment));
  facts["from"] = now;
  facts["until"] = now + 3600;
  const auto entry = write_entry(actor("ada"), acts::kPlanned,
                                 [&](const GovernanceState&) -> Result<json> { return facts; });
  return entry.value().entry.number;
}

Status GovernedFolder::approve(const std::string& name, std::uint64_t plan) const {
  const auto entry =
      write_entry(actor(name), acts::kApproved, [&](const GovernanceState& state) -> Result<json> {
        return json{{"plan", plan}, {"plan_hash", to_hex(state.plans().at(plan).hash)}};
      });
  return entry ? Status{} : entry.error();
}

std::string GovernedFolder::allowed(const experiment::Experiment& experiment,
                                    const std::string& run_dir) const {
  const std::uint64_t number = plan(experiment);
  ROULETTE_ASSERT(approve("bob", number).ok() && approve("carol", number).ok());
  const auto run =
      GovernedRun::begin(actor("ada"), experiment, experiment::draw_schedule(experiment));
  return run.value()->ended(run_dir, "").value();
}

}  // namespace roulette::chaos::evidence::govern::test
