// See first_signature.h.
#include "chaos/workload/signing/first_signature.h"

#include <memory>
#include <optional>
#include <string>

#include "chaos/base/text/words.h"
#include "chaos/workload/signing/messages/driver_message.h"
#include "chaos/workload/signing/signing_lines.h"
#include "common/base/strings.h"
#include "common/base/utf8.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr Duration kPause = milliseconds(250);
constexpr Duration kOtherEndpointLimit = seconds(3);  // beyond twice the first signature's time
constexpr std::size_t kRejectionsPerEndpoint = 4;     // in a row; a signer may be electing a leader
// 32 bytes take 43 characters in Base64.
constexpr std::size_t kLongestQuotedWord = 40, kQuotedStart = 12;

// A long word may be a signature in another encoding.
std::string with_short_words(const std::string& text) {
  return joined(split_at(text, ' '), " ", [](const std::string& word) {
    if (word.size() <= kLongestQuotedWord) return word;
    const std::string start = word.substr(0, kQuotedStart);
    return start.substr(0, first_not_utf8(start)) + formatted("... (%zu bytes)", word.size());
  });
}

// Waiting longer will not change this response. A standby may redirect during an election.
bool is_rejection(const Result<Answer>& answer) {
  if (!answer.ok()) return false;
  const int status = answer->status;
  return answer->outcome == ReplyOutcome::Refused ||
         (status != 0 && status < 500 && status != 307 && status != 408 && status != 429);
}

std::string described(const Result<Answer>& answer) {
  if (!answer.ok()) return "no response: " + answer.error().message;
  std::string out = answer->outcome == ReplyOutcome::Refused ? "refused" : "an error";
  if (answer->status != 0) out += ", HTTP status " + std::to_string(answer->status);
  return answer->problem.empty() ? out : out + ": " + answer->problem;
}

Error unsigned_error(const std::string& last, std::optional<std::int64_t> slot) {
  return {ErrorKind::Preflight,
          "the signer returned no signature (last result: " + last +
              "). Check `request` or `driver` under system/signing" +
              (slot ? ". If the signer has used slots up to " + std::to_string(*slot) +
                          " before, make sure that it is the test signer. Then set `first_slot` "
                          "just above its highest slot, or reset the signer"
                    : "")};
}

const char* likely_cause(const signature::VerifyingKey& key, const Hash32& digest,
                         const signature::Signature& signature) {
  if (key.verifies(crypto::sha256(digest), signature))
    return "The signer applied SHA-256 to the digest: send {message_hex} or {message_base64} "
           "instead";
  if (key.verifies(crypto::sha256(as_bytes(to_hex(digest))), signature))
    return "The signer hashed the hex digits as text: make it decode its input";
  return "Either the signer uses another key or scheme, or it signed another message. Check "
         "`test_key`, `scheme` and the address of the signer";
}

struct Attempt {
  SigningRequest request;
  Result<Answer> answer;
  Duration took;
  [[nodiscard]] bool accepted() const {
    return answer.ok() && answer->outcome == ReplyOutcome::Accepted;
  }
};

Attempt ask(const FirstSignature& first, std::size_t endpoint, Duration limit,
            const std::function<bool()>& cancelled) {
  const RecordFields payload = first.digests.extra("first");
  // The response may come after this function has returned.
  const auto response = std::make_shared<std::optional<Result<Answer>>>();
  const Instant sent = first.loop.now();
  first.extra.send_once(endpoint, {"", payload},
                        [response](const Result<Answer>& answer) { *response = answer; });
  const auto is_over = [&] { return response->has_value() || cancelled(); };
  static_cast<void>(first.loop.run_until(is_over, limit));
  return {request_of(payload), response->value_or(Error{ErrorKind::Network, "timed out"}),
          first.loop.now() - sent};
}

Status check_other(const FirstSignature& first, std::size_t endpoint, Duration limit,
                   const std::function<bool()>& cancelled) {
  if (Status ready = first.before_request(endpoint); !ready) return ready;
  const Attempt one = ask(first, endpoint, limit, cancelled);
  return one.accepted() ? check_test_key(first.check, one.request, *one.answer) : Status{};
}

// An endpoint may be a standby that does not sign. None may sign under another key.
Status check_others(const FirstSignature& first, std::size_t verified, Duration limit,
                    const std::function<bool()>& cancelled) {
  for (std::size_t endpoint = 0; endpoint < first.endpoints && !cancelled(); ++endpoint) {
    if (endpoint == verified) continue;
    if (const Status valid = check_other(first, endpoint, limit, cancelled); !valid)
      return valid.error().with_context("URL " + std::to_string(endpoint + 1) + " of `urls`");
  }
  return cancelled() ? Error{ErrorKind::Preflight, "interrupted"} : Status{};
}

}  // namespace

Status check_test_key(const AnswerCheck& check, const SigningRequest& request,
                      const Answer& answer) {
  const auto result = record::unflatten<SigningResult>(answer.result);
  const std::optional<signature::Signature> signature = array_from_hex<64>(result.signature);
  if (!signature && !answer.problem.empty()) return Error{ErrorKind::Preflight, answer.problem};
  if (!signature)
    return Error{ErrorKind::Preflight,
                 "the response has no signature in a supported encoding (docs/guides/signers.md). "
                 "It has: " +
                     with_short_words(result.undecodable.value_or(""))};
  const AnswerDefect defect =
      check.defect(request.digest, request.slot, result.signature, result.message);
  if (defect == AnswerDefect::None) return {};
  if (check.has_messages()) return Error{ErrorKind::Preflight, message_advice(defect)};
  return Error{
      ErrorKind::Preflight,
      std::string("the signature does not verify under `test_key`. ") +
          likely_cause(check.key_for(request.digest, request.slot), request.digest, *signature)};
}

Answer without_foreign_signature(const AnswerCheck& check, const SigningRequest& request,
                                 Answer answer) {
  if (answer.outcome != ReplyOutcome::Accepted) return answer;
  if (const Status valid = check_test_key(check, request, answer); !valid) {
    answer.result = record::flatten(SigningResult{});
    answer.problem = valid.error().message;
  }
  return answer;
}

Result<Duration> FirstSignature::obtain(const std::function<bool()>& cancelled) const {
  const Instant until = loop.now() + limit;
  std::size_t rejections = 0;
  for (std::size_t endpoint = 0;; endpoint = (endpoint + 1) % endpoints) {
    if (const Status ready = before_request(endpoint); !ready) return ready.error();
    const Attempt one = ask(*this, endpoint, limit, cancelled);
    if (one.accepted()) {
      Status valid = check_test_key(check, one.request, *one.answer);
      if (valid)
        valid = check_others(*this, endpoint, one.took * 2 + kOtherEndpointLimit, cancelled);
      if (!valid) return valid.error();
      return one.took;
    }
    rejections = is_rejection(one.answer) ? rejections + 1 : 0;
    if (rejections >= kRejectionsPerEndpoint * endpoints || loop.now() >= until ||
        loop.run_until(cancelled, kPause))
      return unsigned_error(described(one.answer), one.request.slot);
  }
}

}  // namespace roulette::chaos::workload::signing
