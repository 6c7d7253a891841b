// The making of a key, or of new shares for one (common/wire/ceremony.h), simulated: the machines
// that run live, killed at any moment with or without what they were writing, messages lost with
// their connection, and liars that break one rule each.
//
// Invariant: a seed decides everything. What must hold is judged from the disks and from what was
// said, never by asking a machine; the ids are those of docs/internals/simulation.md.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/judge.h"
#include "chaos/cluster/sim/sim_entropy.h"
#include "chaos/experiment/prng.h"
#include "coordinator/core/ceremony.h"
#include "signer/core/ceremony.h"

namespace roulette::chaos::cluster::sim {

struct CeremonyPlan {
  // Of the member `byzantine`, or of the coordinator towards it.
  enum class Lie : std::uint8_t {
    None,
    Share,          // that does not fit its commitment
    Word,           // a signature on another session
    TrialShare,     // a wrong one
    Keeping,        // a word that is not its own
    Part,           // of a renewal: a wrong part of the key that stays
    OthersKeeping,  // the coordinator: another's word on keeping the key
    TrialProof,     // the coordinator: a test signature
    ForeignKey,     // the coordinator: another group's key to adopt
    RepeatedTrial,  // the coordinator: the same test a second time
    OtherKey,       // of a renewal, the coordinator: what leads to another key
  };
  static constexpr Lie kLastLie = Lie::OtherKey;
  // The group whose key stays: dealt, its members 0.. are the new group's first ones.
  struct Old {
    std::uint16_t members = 3;
    std::uint16_t threshold = 2;
    std::set<std::uint16_t> lost;  // whose share is gone
  };
  std::uint64_t seed = 1;
  std::uint16_t members = 3;
  std::uint16_t threshold = 2;
  unsigned kills = 0;
  Lie lie = Lie::None;
  std::uint16_t byzantine = 0;
  std::optional<std::uint16_t> slow_disk;  // whose writes mostly end when nothing else can happen
  std::optional<Old> renews = {};

  [[nodiscard]] bool member_lies() const { return lie >= Lie::Share && lie <= Lie::Part; }
  [[nodiscard]] bool coordinator_lies() const { return lie >= Lie::OthersKeeping; }
};
[[nodiscard]] CeremonyPlan draw_ceremony(std::uint64_t seed);

class CeremonyWorld {
 public:
  struct Disk {
    Bytes recovery;
    bool established = false;
  };

  explicit CeremonyWorld(const CeremonyPlan& plan);
  // Until nothing can happen any more, or the coordinator stands still and blames somebody.
  void run();

  [[nodiscard]] const std::vector<Violation>& violations() const { return violations_; }
  [[nodiscard]] const std::optional<coordinator::Ceremony::Blamed>& blamed() const {
    return blamed_;
  }
  [[nodiscard]] const std::optional<crypto::frost::Group>& finished() const { return finished_; }
  [[nodiscard]] Disk& disk(std::size_t member) { return members_[member].disk; }
  [[nodiscard]] bool all_left() const;  // every member has learned that the ceremony is over
  std::uint64_t kills = 0;              // that happened
  std::uint64_t heard = 0;              // messages
  std::function<void(const std::string& line)> log_line;

 private:
  using ToMember = std::pair<std::uint32_t, wire::ceremony::ToMember>;
  using FromMember = std::pair<std::uint32_t, wire::ceremony::ToCoordinator>;
  struct Member {
    Secret<32> host_key;
    std::optional<Secret<32>> share;  // in force before, on its disk, too
    Disk disk;
    bool left = false;
    std::optional<signer::CeremonyMember> machine;
    std::deque<std::optional<Bytes>> writing;  // recovery data, or that the key is established
    bool connected = false;
    std::deque<ToMember> to_it;
    std::deque<FromMember> from_it;
    // As the judge heard it.
    wire::ceremony::Establish proof;
    std::set<crypto::frost::PubNonce> nonces;  // ever offered
    std::set<std::uint16_t> answered;          // tests, since the last offer
  };

  bool step();
  void start(std::size_t i);
  void connect(std::size_t i);
  void disconnect(std::size_t i);
  void kill(std::size_t i);
  void kill_coordinator();
  void finish_write(std::size_t i);
  void member_hears(std::size_t i);
  void coordinator_hears(std::size_t i);
  void perform(std::size_t i, signer::CeremonyMember::Effects& effects);
  void perform(coordinator::Ceremony::Effects& effects);
  // How a Byzantine node alters a message; true: it is delivered a second time.
  bool spoil(std::size_t i, wire::ceremony::ToMember& message);
  void spoil(wire::ceremony::ToCoordinator& message) const;

  void deal_old_key();
  void judge_shift(std::size_t i, const crypto::Shift& shift);
  void judge_said(std::size_t i, const wire::ceremony::ToCoordinator& message);
  void judge_proof(std::size_t i);
  void judge_disks();
  void judge_end();
  void judge_shares();
  void object(const char* id, const std::string& text);
  void say(const std::string& line) const;

  CeremonyPlan plan_;
  SimEntropy entropy_;
  experiment::Prng draws_;
  crypto::KeyPlan keys_;
  std::optional<crypto::frost::Group> old_;
  std::vector<Member> members_;
  Bytes foreign_;  // another group's key, of the same members
  std::optional<coordinator::Ceremony> coordinator_;
  std::optional<crypto::frost::Group> finished_;
  std::optional<coordinator::Ceremony::Blamed> blamed_;
  std::vector<Violation> violations_;
};

}  // namespace roulette::chaos::cluster::sim
