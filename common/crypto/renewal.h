// A key that stays and gets new shares: for members that renew theirs, that lost them, or that
// join.
//
// The members run a ChillDKG session, whose key is nobody's. Each publishes once what leads from
// its part of that key to its part of the old one (t dealers) or to nothing; the sum of these
// shifts leads from every share of the session to one of the old key.
// Invariant: a part of the old key leaves a dealer only masked by a term of the session that nobody
// else knows and that is erased then. Public values show whose shift is wrong.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/ids.h"
#include "common/crypto/chilldkg.h"
#include "common/crypto/frost.h"

namespace roulette::crypto {

// A public number below the group's order.
using Shift = ByteArray<32>;

struct Renewed {
  PubKey33 key{};                 // the threshold key that stays
  std::uint32_t share_epoch = 0;  // of the new shares
  bool operator==(const Renewed&) const = default;
};

// Whether the signers of a scheme have shares of one key, which they can make themselves and renew.
[[nodiscard]] bool shares_one_key(std::string_view scheme);

// What all must have alike before they begin.
struct KeyPlan {
  chilldkg::Params params;
  std::optional<Renewed> renews = {};  // nothing: a new key
  std::string scheme = "frost";        // by which its group will sign: one with shares of one key
  bool operator==(const KeyPlan&) const = default;
};
// For members to compare; of a new key of `frost` the draft's own.
[[nodiscard]] chilldkg::Outcome<Hash32> plan_hash(const KeyPlan& plan);

// A dealer's part of the key when exactly `dealers` deal: ascending, itself among them. Usage.
[[nodiscard]] Result<Secret<32>> part_of(const frost::SecretShare& share,
                                         std::span<const SignerId> dealers);

// Of all members' shifts, by their first messages of the session; names whose is wrong.
[[nodiscard]] chilldkg::Outcome<Shift> sum_of_shifts(const frost::Group& old,
                                                     std::span<const SignerId> dealers,
                                                     std::span<const Bytes> first_messages,
                                                     std::span<const Shift> shifts);
// What leads from the session's own key: it has a tweak that its members' parts have not.
[[nodiscard]] Shift from_session(const Shift& sum, const chilldkg::Output& session);

// The session's shares moved to the old key. Nothing: this shift does not lead there, and no other
// but one does, so nobody need sign for it.
[[nodiscard]] std::optional<chilldkg::Output> moved(chilldkg::Output session, const Shift& shift,
                                                    const PubKey33& key);

// What a member keeps: the session's recovery data, of a renewal the shift behind it.
[[nodiscard]] Bytes to_keep(Bytes recovery, const std::optional<Shift>& shift);
[[nodiscard]] ByteSpan session_of(ByteSpan kept, const std::optional<Renewed>& renews);
// As chilldkg::recover(): whose key it is, the caller compares.
[[nodiscard]] chilldkg::Outcome<chilldkg::Recovered> open_kept(
    const Secret<32>* host_key, ByteSpan kept, const std::optional<Renewed>& renews);

}  // namespace roulette::crypto
