// See signing_watch.h.
#include "chaos/workload/signing/signing_watch.h"

#include <map>
#include <memory>

#include "chaos/base/text/words.h"
#include "chaos/record/history_lines.h"
#include "chaos/record/recent_values.h"
#include "chaos/record/tolerant_reader.h"
#include "chaos/workload/signing/signing_lines.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kNonceDigits = 64;

class SigningCheck {
 public:
  explicit SigningCheck(AnswerCheck answers) : answers_(std::move(answers)) {}

  void operator()(std::string_view text, const record::Raise& raise) {
    record::FieldReader line = parser_->parse(text);
    const std::string_view type = record::history_type(line);
    if (type == record::InvokeLine::kType) {
      const auto payload = line.read<SigningPayload>();
      if (const auto digest = array_from_hex<32>(payload.digest))
        open_[line.read<record::InvokeLine>().op] = {*digest, payload.slot};
    } else if (type == record::AnswerLine::kType || type == record::NoAnswerLine::kType) {
      const auto request = open_.extract(line.read<record::RequestEnd>().op);
      if (request && line.read<record::AnswerLine>().outcome == "accepted")
        check(request.mapped(), line.read<SigningResult>(), raise);
    }
  }

 private:
  struct Request {
    Hash32 digest{};
    std::optional<std::int64_t> slot;
  };

  void check(const Request& request, const SigningResult& result, const record::Raise& raise) {
    if (answers_.defect(request.digest, request.slot, result.signature, result.message) !=
        AnswerDefect::None)
      return raise({"invalid-signature",
                    "the signature of digest " + to_hex(request.digest) + " does not verify"});
    const std::string digest = to_hex(answers_.signed_hash(request.digest, result.message));
    for (const std::string& signature : all_signatures(result.signature, result.message)) {
      if (const std::string one = signature.substr(0, kNonceDigits); !nonces_.agrees(one, digest))
        raise({"nonce-reused", "nonce " + one + " signed two digests"});
    }
    const std::string nonce = result.signature.substr(0, kNonceDigits);
    for (const std::string& commitment : split_at(result.commitments.value_or(""), ',')) {
      if (!commitment.empty() && !commitments_.agrees(commitment, digest + nonce))
        raise({"nonce-reused", "commitment " + commitment + " is in two signatures"});
    }
    const std::string slot = std::to_string(request.slot.value_or(0));
    if (request.slot && !slots_.agrees(slot, digest))
      raise({"conflicting-signature", "slot " + slot + " was signed for two digests"});
  }

  AnswerCheck answers_;
  std::shared_ptr<record::LineParser> parser_ =
      std::make_shared<record::LineParser>();  // a LineCheck is copyable
  std::map<std::uint64_t, Request> open_;      // the load bounds the requests in flight
  record::RecentValues nonces_, commitments_, slots_;
};

}  // namespace

record::LineCheck signing_check(AnswerCheck check) {
  return SigningCheck(std::move(check));
}

}  // namespace roulette::chaos::workload::signing
