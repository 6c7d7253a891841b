// A governance folder with five people, whose keys are made of their names, and a clock of its own.
//
// Invariant: the folder goes with the object; nothing else knows of its people.
#pragma once

#include <filesystem>
#include <string>

#include "chaos/evidence/govern/audit_log.h"
#include "chaos/experiment/experiment.h"

namespace roulette::chaos::evidence::govern::test {

[[nodiscard]] std::shared_ptr<const crypto::Ed25519Key> key_of(const std::string& name);

class GovernedFolder {
 public:
  // ada and alan run, bob, carol and dan approve (two of them are needed), vera looks on, otto
  // audits.
  explicit GovernedFolder(bool clusters_too = false);
  ~GovernedFolder();
  GovernedFolder(const GovernedFolder&) = delete;
  GovernedFolder& operator=(const GovernedFolder&) = delete;

  [[nodiscard]] Actor actor(const std::string& name) const;
  [[nodiscard]] std::string log() const;
  void put_log(const std::string& text) const;

  // A plan by ada, from now on for an hour; its number.
  [[nodiscard]] std::uint64_t plan(const experiment::Experiment& experiment) const;
  [[nodiscard]] Status approve(const std::string& name, std::uint64_t plan) const;
  // Planned, approved and run by ada: the log up to the end of the run whose records lie there.
  [[nodiscard]] std::string allowed(const experiment::Experiment& experiment,
                                    const std::string& run_dir) const;

  std::filesystem::path path;
  std::int64_t now = 1'800'000'000;
};

}  // namespace roulette::chaos::evidence::govern::test
