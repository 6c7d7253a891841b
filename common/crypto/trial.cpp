// See trial.h.
#include "common/crypto/trial.h"

#include <algorithm>

#include "common/base/mutants.h"
#include "common/crypto/hash.h"

namespace roulette::crypto {

Result<TrialPlan> TrialPlan::create(const frost::Group& group) {
  TrialPlan out;
  out.group_ = group.id();
  const auto key = frost::TweakContext::key_path_only(group.threshold_key());
  if (!key) return key.error();
  const int last = group.n() - (ROULETTE_MUTANT("trial-misses-member") ? 1 : 0);
  // NOLINTNEXTLINE(bugprone-too-small-loop-variable): `last` is at most n
  for (std::uint16_t from = 0; from < last; from = static_cast<std::uint16_t>(from + group.t())) {
    // The last set takes some members a second time.
    const int first = std::max(0, std::min<int>(from, last - group.t()));
    std::vector<SignerId> ids;
    for (int i = 0; i < group.t(); ++i) ids.emplace_back(static_cast<std::uint16_t>(first + i));
    auto quorum = frost::Quorum::create(group, *key, ids);
    if (!quorum) return quorum.error();
    out.quorums_.push_back(std::move(quorum).value());
  }
  return out;
}

Hash32 TrialPlan::message(std::size_t set) const {
  static const Tag tag("Quorum Roulette/trial signature");
  return Sha256(tag).update(group_).update_u32(static_cast<std::uint32_t>(set)).finish();
}

std::vector<std::uint16_t> TrialPlan::sets_of(SignerId id) const {
  std::vector<std::uint16_t> out;
  for (std::size_t set = 0; set < quorums_.size(); ++set)
    if (quorums_[set].index_of(id)) out.push_back(static_cast<std::uint16_t>(set));
  return out;
}

bool TrialPlan::proven(const std::vector<Signature>& signatures) const {
  if (signatures.size() != quorums_.size()) return false;
  for (std::size_t set = 0; set < quorums_.size(); ++set)
    if (!schnorr_verify(quorums_[set].key().output_key(), message(set), signatures[set]))
      return false;
  return true;
}

}  // namespace roulette::crypto
