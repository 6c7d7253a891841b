// See lost_share.h.
#include "signer/core/lost_share.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "common/crypto/schemes.h"
#include "common/crypto/schnorr.h"

namespace roulette::signer {
namespace {

namespace dkg = crypto::chilldkg;

constexpr std::uint32_t kFirstEpoch = 1;
constexpr char kOtherKey[] =
    ": it belongs to another group or to an earlier share epoch. Use the recovery data that "
    "matches the members file";

Error refuse(const std::string& what) {
  return Error{ErrorKind::Refused, what};
}

// What the journal says last of whose it is, and since which sharing.
struct JournalOwner {
  Provisioned identity;
  std::optional<Hash32> group;  // where a record says it
};
std::optional<JournalOwner> owner_of(std::span<const Record> journal) {
  std::optional<JournalOwner> out;
  for (const Record& record : journal) {
    if (const auto* first = std::get_if<Provisioned>(&record.body))
      out = JournalOwner{*first, std::nullopt};
    if (const auto* next = std::get_if<Reprovisioned>(&record.body))
      out = JournalOwner{next->now, next->group};
  }
  return out;
}

// Recovery data of a renewal has its shift behind it, that of a first key has none.
bool of_other_kind(ByteSpan recovery, const crypto::KeyPlan& plan) {
  const auto other = plan.renews ? std::nullopt : std::optional(crypto::Renewed{});
  const ByteSpan session = crypto::session_of(recovery, other);
  return std::holds_alternative<dkg::Recovered>(dkg::recover(nullptr, session));
}

Error unopened(const dkg::Failure& failure, ByteSpan recovery, const crypto::KeyPlan& plan) {
  if (failure.kind == dkg::Failure::Kind::HostKey)
    return refuse("the host key does not belong to any member in the recovery data" +
                  std::string(kOtherKey));
  if (of_other_kind(recovery, plan))
    return refuse(
        "the recovery data and the members file are from different share epochs: use the two that "
        "belong to the active shares");
  return Error{ErrorKind::Corrupt, "the recovery data is damaged (" + failure.what +
                                       "): copy it from another member (all copies are identical)"};
}

Status check_journal(const LostShare& lost, std::uint32_t epoch, const crypto::SigningGroup& group,
                     std::span<const Record> journal) {
  const auto owner = owner_of(journal);
  if (!owner)
    return refuse(
        "there is no journal, and without it the old share could sign a conflicting transaction. "
        "`roulette renew RUN_DIR --lost " +
        std::to_string(lost.signer.value()) +
        "` creates a new share; a signer that never served can repeat `ceremony` instead");
  const Provisioned& own = owner->identity;
  if (own.signer != lost.signer || own.cluster_id != lost.cluster_id)
    return refuse("the journal belongs to " + ProcessName{Role::Signer, own.signer.value()}.text() +
                  " in " + own.cluster_id + ": restore this signer's own journal");
  if (own.threshold_key != group.threshold_key())
    return refuse("the journal belongs to the key " + to_hex(own.threshold_key) +
                  ", the recovery data to " + to_hex(group.threshold_key()) +
                  ": use the recovery data of the journal's key");
  const bool left = own.share_epoch > epoch ||
                    (own.share_epoch == epoch && owner->group && *owner->group != group.id());
  if (!left) return {};
  return refuse(
      "the recovery data is from the earlier share epoch " + std::to_string(epoch) +
      ", and the journal from epoch " + std::to_string(own.share_epoch) +
      ". Use that epoch's recovery data and members file, or run `roulette renew RUN_DIR --lost " +
      std::to_string(lost.signer.value()) + "`");
}

}  // namespace

Result<FoundShare> find_share(const LostShare& lost, const Secret<32>& host_key, ByteSpan recovery,
                              std::span<const Record> journal) {
  auto opened = crypto::open_kept(&host_key, recovery, lost.plan.renews);
  if (const auto* failure = std::get_if<dkg::Failure>(&opened))
    return unopened(*failure, recovery, lost.plan);
  auto& found = std::get<dkg::Recovered>(opened);
  if (found.params != lost.plan.params)
    return refuse("the recovery data lists different members than the members file" +
                  std::string(kOtherKey));
  const auto own = crypto::public_key(host_key);
  if (!own) return own.error();
  const auto& members = found.params.host_keys;
  const auto place = std::find(members.begin(), members.end(), *own) - members.begin();
  if (place != lost.signer.value())
    return refuse("the host key belongs to signer-" + std::to_string(place) +
                  ": restore this signer's own host key");
  auto group = group_of(lost.plan, found.output);
  if (!group) return group.error();
  const std::uint32_t epoch = lost.plan.renews ? lost.plan.renews->share_epoch : kFirstEpoch;
  if (const Status fits = check_journal(lost, epoch, **group, journal); !fits) return fits.error();
  return FoundShare{std::move(group).value(), std::move(*found.output.share)};
}

Result<crypto::SigningGroupPtr> group_of(const crypto::KeyPlan& plan, const dkg::Output& output) {
  return crypto::scheme_by_name(plan.scheme)
      ->group({static_cast<std::uint16_t>(output.public_shares.size()), output.t,
               output.threshold_key, output.public_shares});
}

}  // namespace roulette::signer
