// What the signatures themselves must satisfy: see signing_rules.h.
#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "chaos/base/signature/ecdsa_form.h"
#include "chaos/judge/verdict_summary.h"
#include "chaos/workload/signing/judge/signing_rules.h"
#include "chaos/workload/signing/nonces.h"

namespace roulette::chaos::workload::signing {
namespace {

// The same message and R is a retry, also with -s instead of s (ECDSA). In a multisig, the retry
// may be signed by other members, and so begin with another R.
bool same_signing(const SigningPlan& plan, const SignRequest& a, const SignRequest& b) {
  return a.signed_hash == b.signed_hash &&
         (plan.is_multisig() ||
          a.signature.compare(0, kScalarDigits, b.signature, 0, kScalarDigits) == 0);
}

// In ECDSA, also with -s instead of s.
bool has_signature(const SigningPlan& plan, const SignRequest& request, const std::string& given) {
  const signature::Scheme scheme = signature::scheme_named(plan.scheme).value();
  return std::ranges::any_of(
      all_signatures(request.signature, request.message), [&](const std::string& own) {
        return own == given || (signature::is_ecdsa(scheme) &&
                                signature::have_opposite_s(scheme, array_from_hex<64>(own).value(),
                                                           array_from_hex<64>(given).value()));
      });
}

judge::Finding invalid_answer(const SignRequest& request, const Digest& digest) {
  if (request.signature.empty())
    return {"signature-missing", {{"digest", digest.hex}, {"text", request.undecodable}}};
  if (request.defect == AnswerDefect::NoDigest)
    return {"message-without-digest", {{"digest", digest.hex}}};
  if (request.defect == AnswerDefect::NoSlot)
    return {"message-without-slot", {{"digest", digest.hex}, {"slot", digest.slot.value_or(0)}}};
  if (request.defect == AnswerDefect::TooFewKeys)
    return {"message-with-too-few-keys", {{"digest", digest.hex}}};
  return {"signature-does-not-verify", {{"digest", digest.hex}}};
}

// In FROST and MuSig2, R depends on the message, so a member's reused nonce gives a new R.
bool signatures_show_nonces(const SigningPlan& plan) {
  if (plan.protocol.empty()) return plan.quorum.parts.size() == 1;
  return plan.protocol == "single" || plan.protocol == "threshold-ecdsa";
}

// A signature of a group needs t members, and each of them commits to a nonce.
void check_members_listed(const SigningJudgement& judged) {
  const SigningPlan& plan = judged.history.plan();
  if (plan.protocol == "single" || plan.quorum.parts.size() == 1) return;
  std::map<std::string, std::size_t> listed;  // by signature, because a retry may come without them
  for (const SignRequest& request : judged.history.requests) {
    if (!request.valid) continue;
    std::size_t& most = listed[request.signature];
    most = std::max(most, request.commitments.size());
  }
  std::set<std::size_t> counts;
  for (const auto& [signature, count] : listed) counts.insert(count);
  if (counts.empty() || *counts.rbegin() == 0 || *counts.begin() >= plan.quorum.threshold) return;
  const judge::Finding few("commitments-too-few",
                           {{"count", *counts.begin()}, {"threshold", plan.quorum.threshold}});
  const bool is_declared = plan.least_commitments && *counts.begin() >= *plan.least_commitments;
  judged.out.state(is_declared ? judge::Claim::waived("member-nonces-unique",
                                                      "system.signing.least_commitments", few)
                               : judge::Claim::open("member-nonces-unique", few));
}

judge::Finding nonce_used_twice(const SigningHistory& history, const char* code,
                                const std::string& nonce, const SignRequest& first,
                                const SignRequest& again) {
  return {code,
          {{"nonce", nonce},
           {"digest", to_hex(again.signed_hash)},
           {"first_digest", to_hex(first.signed_hash)},
           {"first", history.ref(first.answer_at)},
           {"at", history.ref(again.answer_at)}}};
}

// The requests that got a valid signature before its `earliest`, in the order of their answers.
std::vector<const SignRequest*> signed_before_violation(const SigningHistory& history,
                                                        const judge::InvariantResult& result) {
  const judge::RecordRef* known = result.earliest ? result.earliest->deciding_record() : nullptr;
  if (known == nullptr) return {};
  std::vector<const SignRequest*> out;
  for (const SignRequest& request : history.requests) {
    if (request.valid && request.answer_at.line < known->line) out.push_back(&request);
  }
  std::ranges::sort(out, {}, [](const SignRequest* one) { return one->answer_at.line; });
  return out;
}

class NonceUses {
 public:
  NonceUses(SigningJudgement& judged, judge::Findings& findings)
      : judged_(judged), findings_(findings) {}

  // True if it is a violation.
  bool note(const std::string& nonce, std::size_t number, const char* code) {
    const SigningHistory& history = judged_.history;
    const std::size_t earlier = first_.emplace(nonce, number).first->second;
    const SignRequest &first = history.requests[earlier], &again = history.requests[number];
    if (same_signing(history.plan(), first, again)) return false;
    judged_.violated(findings_, {nonce_used_twice(history, code, nonce, first, again),
                                 "nonce " + judge::short_hash(nonce),
                                 "used for two different signatures",
                                 {earlier, number},
                                 between(first, again)});
    return true;
  }

  // Of a nonce that was noted.
  [[nodiscard]] const SignRequest& first_use(const std::string& nonce) const {
    return judged_.history.requests[first_.at(nonce)];
  }

 private:
  SigningJudgement& judged_;
  judge::Findings& findings_;
  std::map<std::string, std::size_t> first_;  // the request that it was first seen in
};

// Two members of a multisig with one R, in this answer or in this and an earlier one for the same
// message: each knows the nonce, and so can compute the other's key. A key, a message and R fix
// the signature, so one member's retry repeats it. This is only a doubt, because a driver may also
// list one member's signature with both s and -s.
std::optional<judge::Finding> nonce_shared_by_cosigners(const SigningHistory& history,
                                                        const SignRequest& request,
                                                        const NonceUses& uses) {
  judge::Finding shared("cosigners-share-nonce", {{"at", history.ref(request.answer_at)}});
  std::map<std::string, std::string> listed;  // this answer's first signature, by nonce
  for (const std::string& given : all_signatures(request.signature, request.message)) {
    const std::string nonce = nonce_of(history.plan(), given);
    if (listed.emplace(nonce, given).first->second != given) return shared;
    if (const SignRequest& first = uses.first_use(nonce);
        !has_signature(history.plan(), first, given)) {
      shared.records["first"] = history.ref(first.answer_at);
      return shared;
    }
  }
  return std::nullopt;
}

}  // namespace

judge::Interval between(const SignRequest& first, const SignRequest& second) {
  return {std::min(first.invoked_us, second.invoked_us),
          std::max(first.answered_us, second.answered_us)};
}

void signature_valid(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  std::map<std::string, const SignRequest*> valid;  // by signature
  for (const SignRequest& request : history.requests) {
    if (request.valid) valid.emplace(request.signature, &request);
  }
  for (std::size_t number = 0; number < history.requests.size(); ++number) {
    const SignRequest& request = history.requests[number];
    const bool success = request.outcome == "accepted" && !request.get();
    if (!success && request.signature.empty() && request.undecodable.empty()) continue;
    findings.checked();
    if (request.valid) continue;
    const std::string& digest = history.digests[request.digest].hex;
    const bool missing = request.signature.empty();
    judge::Finding found = invalid_answer(request, history.digests[request.digest]);
    found.records["at"] = history.ref(request.answer_at);
    if (const auto other = valid.find(request.signature); other != valid.end())
      found.records["other"] = history.ref(other->second->answer_at);
    judged.violated(findings, {found,
                               "digest " + judge::short_hash(digest),
                               missing ? "a success without a signature" : "an invalid signature",
                               {number},
                               between(request, request)});
  }
  if (const auto& messages = history.plan().real_messages)
    judged.out.state(judge::Claim::noted(
        "signature-valid", judge::Finding("messages-from-driver", {{"hash", messages->hash}})));
}

void nonce_unique(SigningJudgement& judged, judge::Findings& findings) {
  const SigningHistory& history = judged.history;
  const SigningPlan& plan = history.plan();
  NonceUses in_signatures(judged, findings), in_commitments(judged, findings);
  std::set<std::size_t> digests;
  bool all_committed = true;
  const SignRequest* shared = nullptr;  // the first that has one commitment twice
  std::optional<judge::Finding> cosigned;
  for (std::size_t number = 0; number < history.requests.size(); ++number) {
    const SignRequest& request = history.requests[number];
    // An invalid signature reveals nothing, and an aborted round may offer its commitments again.
    if (!request.valid) continue;
    digests.insert(request.digest);
    all_committed = all_committed && !request.commitments.empty();
    if (shared == nullptr && repeats_a_nonce(request.commitments)) shared = &request;
    bool reused = false;
    for (const std::string& given : all_signatures(request.signature, request.message))
      reused = reused || in_signatures.note(nonce_of(plan, given), number, "signing-nonce-reused");
    if (!reused && !cosigned && plan.is_multisig())
      cosigned = nonce_shared_by_cosigners(history, request, in_signatures);
    for (const std::string& nonce : nonces_in(request.commitments))
      reused = reused || in_commitments.note(nonce, number, "commitment-reused");
    findings.checked();
  }
  check_earlier_nonces(judged, findings);
  if (shared != nullptr && !findings.failed())
    findings.inconclusive({"commitment-listed-twice", {{"at", history.ref(shared->answer_at)}}});
  if (cosigned && !findings.failed()) findings.inconclusive(*cosigned);
  check_members_listed(judged);
  const bool names_nonce = !plan.quorum.nonce_field.empty();
  if (names_nonce) check_member_nonces(judged, findings);
  if (digests.size() < 2) return findings.inconclusive({"too-few-signatures"});
  if (names_nonce) return;
  if (all_committed) return judged.note("nonce-unique", judge::Finding("commitments-trusted"));
  if (!signatures_show_nonces(plan)) {
    findings.not_exercised({"nonces-not-observable", {{"protocol", plan.protocol}}},
                           "system.signing.quorum.nonce_field");
    return judged.waive("member-nonces-unique", "system.signing.quorum.nonce_field",
                        judge::Finding("member-nonces-unseen"));
  }
  if (plan.protocol == "threshold-ecdsa")
    judged.waive("member-nonces-unique", "system.signing.quorum.nonce_field",
                 judge::Finding("member-nonces-unseen"));
}

void find_earliest_nonce_reuse(const SigningHistory& history, judge::InvariantResult& result) {
  std::map<std::string, const SignRequest*> in_signatures, in_commitments;
  for (const SignRequest* request : signed_before_violation(history, result)) {
    const auto note_reuse = [&](auto& uses, const std::string& nonce, const char* code) {
      const SignRequest* first = uses.emplace(nonce, request).first->second;
      if (same_signing(history.plan(), *first, *request)) return false;
      result.earliest = nonce_used_twice(history, code, nonce, *first, *request);
      result.earliest->invariant = result.id;
      return true;
    };
    for (const std::string& given : all_signatures(request->signature, request->message)) {
      if (note_reuse(in_signatures, nonce_of(history.plan(), given), "signing-nonce-reused"))
        return;
    }
    for (const std::string& nonce : nonces_in(request->commitments)) {
      if (note_reuse(in_commitments, nonce, "commitment-reused")) return;
    }
  }
}

void find_earliest_slot_reuse(const SigningHistory& history, judge::InvariantResult& result) {
  std::map<std::int64_t, const SignRequest*> uses;
  for (const SignRequest* request : signed_before_violation(history, result)) {
    const std::optional<std::int64_t>& slot = history.digests[request->digest].slot;
    if (!slot) continue;
    const SignRequest* first = uses.emplace(*slot, request).first->second;
    if (first->signed_hash == request->signed_hash) continue;
    result.earliest = slot_signed_twice(history, *slot, *first, *request);
    result.earliest->invariant = result.id;
    return;
  }
}

}  // namespace roulette::chaos::workload::signing
