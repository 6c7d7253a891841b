// The sender of a held message, and how it relates to the victim of a fault. Implemented by the
// Points of a subject whose points are messages.
//
// Invariant: the answers are about the message that is held now, so they are asked for from within
// PointWatcher::hit().
#pragma once

#include <cstdint>
#include <string>

namespace roulette::chaos::targets {

enum class SenderRelation : std::uint8_t {
  Victim,                 // the victim, or a process that it started, sent the message
  OtherProgram,           // the victim is a database, the node, a tap, ...
  OtherInstance,          // the victim is another instance of the sender's program
  OtherInstanceIntended,  // it is or may be, and the fault says `other_instance: true`
  Unknown,                // it may be
};

struct Sender {
  std::string part;  // empty: no part, or not known
  SenderRelation relation = SenderRelation::OtherProgram;
  std::string described = {};  // "part payout-2", "process 4312 (worker.py), which is no part"
  // If the victim that was asked about is `kReceiver`: the part that serves the request.
  std::string receiver = {};
};

class Senders {
 public:
  // `victim`: the name of a part; for any other name the relation is OtherProgram.
  [[nodiscard]] virtual Sender sender(const std::string& victim) const = 0;
  // What kept this tap from seeing messages, if anything is known to have.
  [[nodiscard]] virtual std::string blind_spots(const std::string& tap) const = 0;

 protected:
  ~Senders() = default;
};

}  // namespace roulette::chaos::targets
