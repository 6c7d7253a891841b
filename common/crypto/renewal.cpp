// See renewal.h.
#include "common/crypto/renewal.h"

#include <secp256k1.h>

#include <algorithm>
#include <utility>

#include "common/base/mutants.h"
#include "common/crypto/declassify.h"
#include "common/crypto/hash.h"
#include "common/crypto/point.h"
#include "common/crypto/scalar.h"
#include "common/crypto/schemes.h"
#include "common/crypto/secp.h"

namespace roulette::crypto {
namespace {

using chilldkg::Failure;
using Kind = Failure::Kind;

constexpr std::size_t kShiftBytes = 32;

// By position in a list of ids.
Scalar coefficient(std::span<const SignerId> dealers, std::size_t i) {
  std::vector<std::uint32_t> points;
  for (const SignerId dealer : dealers) points.push_back(dealer.value() + 1U);
  return lagrange_at(0, points, i);
}

bool ascending(std::span<const SignerId> dealers) {
  return !dealers.empty() && dealers.back().value() < frost::kMaxParticipants &&
         std::adjacent_find(dealers.begin(), dealers.end(), [](SignerId a, SignerId b) {
           return a.value() >= b.value();
         }) == dealers.end();
}

Failure wrong_shift(std::size_t member) {
  return {Kind::Participant, "its part of the key does not match the active shares",
          static_cast<std::uint16_t>(member)};
}

}  // namespace

bool shares_one_key(std::string_view scheme) {
  const SchemeKind* kind = scheme_by_name(scheme);
  return kind != nullptr && kind->facts().form == SignerForm::AnyThreshold &&
         !kind->facts().interactive;
}

chilldkg::Outcome<Hash32> plan_hash(const KeyPlan& plan) {
  static const Tag renewal_tag("Quorum Roulette/renewal"), scheme_tag("Quorum Roulette/scheme");
  const auto params = chilldkg::params_hash(plan.params);
  if (std::holds_alternative<Failure>(params)) return params;
  Hash32 hash = std::get<Hash32>(params);
  if (plan.renews)
    hash = Sha256(renewal_tag)
               .update(hash)
               .update(plan.renews->key)
               .update_u32(plan.renews->share_epoch)
               .finish();
  if (plan.scheme != KeyPlan().scheme)
    hash = Sha256(scheme_tag).update(hash).update(as_bytes(plan.scheme)).finish();
  return hash;
}

Result<Secret<32>> part_of(const frost::SecretShare& share, std::span<const SignerId> dealers) {
  const auto own = std::find(dealers.begin(), dealers.end(), share.id());
  if (!ascending(dealers) || own == dealers.end())
    return Error{ErrorKind::Usage, "no list of dealers with this signer"};
  const Scalar factor = coefficient(dealers, static_cast<std::size_t>(own - dealers.begin()));
  Secret<32> part = share.secret().clone();
  if (!declassify(secp256k1_ec_seckey_tweak_mul(context(), part.data(), factor.data())))
    return Error{ErrorKind::Internal, "a part of the key came out zero"};
  return part;
}

chilldkg::Outcome<Shift> sum_of_shifts(const frost::Group& old, std::span<const SignerId> dealers,
                                       std::span<const Bytes> first_messages,
                                       std::span<const Shift> shifts) {
  if (!ascending(dealers) || dealers.back().value() >= old.n() ||
      first_messages.size() != shifts.size())
    return Failure{Kind::Form, "not one shift from each member, or no dealers of the old group"};
  Shift total{};
  for (std::size_t i = 0; i < shifts.size(); ++i) {
    // C + shift G is the member's part of the old key: lambda Y, or nothing.
    const auto constant = to_array<33>(
        ByteSpan(first_messages[i]).first(std::min<std::size_t>(first_messages[i].size(), 33)));
    const auto commitment = constant ? Point::parse(*constant) : std::nullopt;
    if (!commitment || !in_range(shifts[i])) return wrong_shift(i);
    const auto part = sum(commitment, multiply_generator(shifts[i]));
    const auto dealer =
        std::find(dealers.begin(), dealers.end(), SignerId(static_cast<std::uint16_t>(i)));
    std::optional<Point> wanted;
    if (dealer != dealers.end()) {
      const auto share = Point::parse(old.public_shares()[i]);
      if (!share) return wrong_shift(i);
      wanted = multiply(coefficient(dealers, static_cast<std::size_t>(dealer - dealers.begin())),
                        *share);
    }
    const bool same = part && wanted ? *part == *wanted : part.has_value() == wanted.has_value();
    if (!same) return wrong_shift(i);
    total = add(total, shifts[i]);
  }
  return total;
}

Shift from_session(const Shift& sum, const chilldkg::Output& session) {
  return add(sum, negate(session.tweak));
}

std::optional<chilldkg::Output> moved(chilldkg::Output session, const Shift& shift,
                                      const PubKey33& key) {
  if (!in_range(shift)) return std::nullopt;
  const auto by = multiply_generator(shift);
  const auto move = [&by](PubKey33& point) {
    const auto there = sum(Point::parse(point), by);
    if (there) point = there->serialize();
    return there.has_value();
  };
  if (!move(session.threshold_key)) return std::nullopt;
  if (session.threshold_key != key && !ROULETTE_MUTANT("renewed-key-unchecked"))
    return std::nullopt;
  if (!std::all_of(session.public_shares.begin(), session.public_shares.end(), move))
    return std::nullopt;
  if (session.share &&
      !declassify(secp256k1_ec_seckey_tweak_add(context(), session.share->data(), shift.data())))
    return std::nullopt;
  return session;
}

Bytes to_keep(Bytes recovery, const std::optional<Shift>& shift) {
  if (shift) append(recovery, *shift);
  return recovery;
}

ByteSpan session_of(ByteSpan kept, const std::optional<Renewed>& renews) {
  return renews ? kept.first(kept.size() - std::min(kept.size(), kShiftBytes)) : kept;
}

chilldkg::Outcome<chilldkg::Recovered> open_kept(const Secret<32>* host_key, ByteSpan kept,
                                                 const std::optional<Renewed>& renews) {
  const ByteSpan session = session_of(kept, renews);
  auto found = chilldkg::recover(host_key, session);
  if (!renews || std::holds_alternative<Failure>(found)) return found;
  auto& recovered = std::get<chilldkg::Recovered>(found);
  const auto shift = to_array<kShiftBytes>(kept.subspan(session.size()));
  auto there = shift ? moved(std::move(recovered.output), *shift, renews->key) : std::nullopt;
  if (!there) return Failure{Kind::RecoveryData, "the new shares belong to a different key"};
  return chilldkg::Recovered{std::move(*there), std::move(recovered.params)};
}

}  // namespace roulette::crypto
