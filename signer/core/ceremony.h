// A signer's part in making its group's key, or new shares of it, with whom it will sign:
// ChillDKG's steps, then the proof that all members keep the key and that it signs.
//
// Invariants: a signer that holds a key takes no other. It reports a key only after the key is
// durable. A key is established, and may be paid to, only when each member's confirmation and the
// test signatures were checked here. Secrets of a round that is over are erased, and a round ends
// with its connection: killed at any moment, a signer has a complete key or none. Pure, like the
// other machines; the host makes records durable and reports that.
#pragma once

#include <memory>
#include <optional>
#include <variant>
#include <vector>

#include "common/base/entropy.h"
#include "common/base/ids.h"
#include "common/base/secret.h"
#include "common/crypto/renewal.h"
#include "common/wire/ceremony.h"

namespace roulette::signer {

class CeremonyMember {
 public:
  struct Config {
    SignerId id;
    Secret<32> host_key;
    crypto::KeyPlan plan;  // what this signer's operator agreed to
    Bytes recovery = {};   // of the key that it holds
    bool established = false;
    std::optional<crypto::frost::SecretShare> share = {};  // of a renewal: in force, if it has one
  };

  struct Send {
    std::uint32_t round = 0;
    wire::ceremony::ToCoordinator message;
  };
  struct Keep {  // make it durable, then call kept()
    Bytes recovery;
  };
  struct Establish {};  // make it durable, then call established()
  struct Leave {};      // nobody needs this signer here any more
  using Effect = std::variant<Send, Keep, Establish, Leave>;
  using Effects = std::vector<Effect>;

  explicit CeremonyMember(Config config);
  ~CeremonyMember();
  CeremonyMember(CeremonyMember&&) noexcept;

  void hear(std::uint32_t round, const wire::ceremony::ToMember& message, EntropySource& entropy,
            Effects& out);
  void kept(Effects& out);
  void established(Effects& out);
  void lost();  // the connection

 private:
  struct State;
  std::unique_ptr<State> state_;
};

}  // namespace roulette::signer
