// Whether valid ECDSA signatures have the form that their chain needs: see signing_rules.h.
//
// Invariant: only a form that the file asks for can be violated. Without one, a recovery id that
// fits no convention, or a form that changes during the run, is a doubt.
#include <algorithm>
#include <optional>
#include <utility>

#include "chaos/base/signature/ecdsa_form.h"
#include "chaos/workload/signing/judge/signing_rules.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr char kFormClaim[] = "signature-form";
// A signer that does not normalise s returns so many low ones in a row once in a million runs.
constexpr std::uint64_t kLowByDesign = 20;

struct SeenForm {
  bool high_s = false;
  std::optional<bool> odd_point;  // if the signature has a recovery id
};

class FormCheck {
 public:
  explicit FormCheck(const SigningJudgement& judged) : history_(judged.history), out_(judged.out) {}

  void check() {
    if (!signature::is_ecdsa(key_.scheme())) return;
    for (const SignRequest& request : history_.requests) {
      if (request.valid) take(request, form_of(request));
    }
    if (low_ + high_ > 0) conclude();
  }

 private:
  [[nodiscard]] SeenForm form_of(const SignRequest& request) const {
    const auto given = array_from_hex<64>(request.signature).value_or(signature::Signature{});
    SeenForm out;
    for (const std::string& hex : all_signatures(request.signature, request.message))
      out.high_s = out.high_s ||
                   signature::has_high_s(key_.scheme(), array_from_hex<64>(hex).value_or(given));
    // In a multisig, the id may be that of another key.
    if (!request.recovery_id || key_.scheme() != signature::Scheme::EcdsaSecp256k1 ||
        history_.plan().is_multisig())
      return out;
    out.odd_point = signature::has_odd_nonce_point(
        check_.key_for(request.signed_hash, history_.digests[request.digest].slot),
        request.signed_hash, given);
    return out;
  }

  void take(const SignRequest& request, const SeenForm& seen) {
    if (seen.high_s && high_ == 0 && low_ >= kLowByDesign) first_high_ = &request;
    ++(seen.high_s ? high_ : low_);
    const judge::RecordRef at = history_.ref(request.answer_at);
    if (seen.high_s && needed_ && needed_->low_s) reject({"signature-high-s", {{"at", at}}});
    if (!seen.odd_point || !request.recovery_id) return;
    const std::int64_t id = *request.recovery_id;
    ++(signature::fits_nonce_point(id, *seen.odd_point) ? right_ids_ : wrong_ids_);
    if (!needed_ || !needed_->recovery_id) return;
    if (const std::int64_t due = *needed_->recovery_id + (*seen.odd_point ? 1 : 0); id != due)
      reject({"recovery-id-wrong", {{"given", id}, {"due", due}, {"at", at}}});
  }

  void reject(judge::Finding what) {
    out_.state(judge::Claim::violated(kFormClaim, std::move(what)));
    if (out_.verdict.harm.empty())
      out_.verdict.harm = "The signer returned signatures that its chain would reject";
  }

  void conclude() {
    const std::uint64_t without_id = low_ + high_ - right_ids_ - wrong_ids_;
    out_.state(judge::Claim::noted(kFormClaim,
                                   judge::Finding("signature-forms", {{"low", low_},
                                                                      {"high", high_},
                                                                      {"right", right_ids_},
                                                                      {"wrong", wrong_ids_},
                                                                      {"without", without_id}})));
    if (!needed_) return conclude_unstated();
    out_.state(judge::Claim::shown(kFormClaim, low_ + high_));
    if (needed_->recovery_id && without_id > 0)
      doubt(judge::Finding("recovery-id-missing", {{"count", without_id}}));
  }

  void conclude_unstated() {
    out_.state(judge::Claim::waived(kFormClaim, "system.signing.form",
                                    judge::Finding("signature-form-unstated")));
    if (high_ > 0) out_.outcome += "; " + std::to_string(high_) + " with a high s";
    if (wrong_ids_ > 0) doubt(judge::Finding("recovery-ids-unfit", {{"count", wrong_ids_}}));
    if (first_high_ != nullptr)
      doubt(
          judge::Finding("signature-form-changed", {{"at", history_.ref(first_high_->answer_at)}}));
  }

  void doubt(judge::Finding why) { out_.state(judge::Claim::open(kFormClaim, std::move(why))); }

  const SigningHistory& history_;
  judge::Assessment& out_;
  const signature::VerifyingKey key_ = test_key_of(history_.plan()).value();
  const AnswerCheck check_{key_, history_.plan()};
  const std::optional<NeededForm>& needed_ = history_.plan().form;
  std::uint64_t low_ = 0, high_ = 0, right_ids_ = 0, wrong_ids_ = 0;
  const SignRequest* first_high_ = nullptr;  // if it came after `kLowByDesign` low ones
};

}  // namespace

void check_signature_form(const SigningJudgement& judged) {
  FormCheck(judged).check();
}

}  // namespace roulette::chaos::workload::signing
