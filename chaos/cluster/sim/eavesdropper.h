// What coordinators in wrong hands saw: nonces that came to them, and every request for signatures.
//
// Invariant: nothing is here that did not travel to or from a coordinator; it never holds a
// signer's secret. Each coordinator's nonces are its own: they were handed to its connection. What
// is kept is bounded.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "chaos/cluster/sim/process_table.h"
#include "chaos/cluster/sim/world_part.h"

namespace roulette::chaos::cluster::sim {

class Witness;

class Eavesdropper : WorldPart {
 public:
  using Heard = std::pair<ProcessName, wire::SignRequest>;  // from whom
  Eavesdropper(Ground& ground, const ProcessTable& process_table, Witness& witness)
      : WorldPart(ground), process_table_(process_table), witness_(witness) {}

  void hear(ProcessName coordinator, ProcessName from, const wire::Message& message);
  void hear_request(ProcessName from, const wire::SignRequest& request);
  [[nodiscard]] const std::deque<Heard>& requests() const { return requests_; }
  // The incarnation of that signer whose nonces the coordinator has.
  [[nodiscard]] BootId incarnation_heard(std::uint16_t coordinator, std::uint16_t signer) const;

  // Puts nonces of `whose` connections into the request, for t signers with the target in it. The
  // target's are used up. False: too few were heard.
  bool renew_nonces(wire::SignRequest& request, std::uint16_t target, std::uint16_t whose);
  // Likewise, the target among them unless that is the lie. They stay usable: a refused request
  // costs none.
  bool give_session(std::uint16_t whose, CoordinatorLie as, SignerId target,
                    wire::SignRequest& request) const;

  // The signers that already bound the request's coins and withdrawal: they must refuse all else.
  [[nodiscard]] std::vector<std::uint16_t> bound_to(const wire::SignRequest& request) const;
  // That signer spent one of its nonces in the request, or drew them in an earlier incarnation.
  [[nodiscard]] bool consumed(std::uint16_t signer, const wire::SignRequest& request) const;
  // Nothing: the request holds no transaction.
  [[nodiscard]] std::optional<Hash32> digest_of(const wire::SignRequest& request) const;
  // If that signer signs this session it is caught by it, whatever it is that was wrong with it.
  // Another one may: what is a mixture with a spent nonce for one is a session for the other.
  void forbid(const wire::SignRequest& request, std::uint16_t signer);

 private:
  void renew_attempt(wire::SignRequest& request) const;

  struct Nonces {
    BootId epoch;
    std::vector<wire::PubNonce> fresh;
  };
  const ProcessTable& process_table_;
  Witness& witness_;
  std::map<std::pair<std::uint16_t, std::uint16_t>, Nonces> nonces_;  // by coordinator and signer
  std::deque<Heard> requests_;
};

}  // namespace roulette::chaos::cluster::sim
