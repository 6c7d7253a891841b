// See key_proof.h.
#include "common/crypto/key_proof.h"

#include <string>

namespace roulette::crypto {
namespace {

Error refused(const chilldkg::Failure& failure) {
  const std::string whose =
      failure.participant ? "signer-" + std::to_string(*failure.participant) + ": " : "";
  return Error{ErrorKind::Refused, whose + failure.what};
}

}  // namespace

Result<frost::Group> proven_group(const KeyPlan& plan, const KeyProof& proof) {
  const auto found = open_kept(nullptr, proof.kept, plan.renews);
  if (const auto* failure = std::get_if<chilldkg::Failure>(&found)) return refused(*failure);
  const auto unkept = chilldkg::check_acknowledgements(session_of(proof.kept, plan.renews),
                                                       plan.params, proof.words);
  if (unkept) return refused(*unkept);
  const chilldkg::Output& output = std::get<chilldkg::Recovered>(found).output;
  auto group = frost::Group::create(static_cast<std::uint16_t>(output.public_shares.size()),
                                    output.t, output.threshold_key, output.public_shares);
  if (!group) return group.error();
  const auto trials = TrialPlan::create(*group);
  if (!trials) return trials.error();
  if (!trials->proven(proof.trials))
    return Error{ErrorKind::Refused, "a test signature is missing or does not verify"};
  return group;
}

}  // namespace roulette::crypto
