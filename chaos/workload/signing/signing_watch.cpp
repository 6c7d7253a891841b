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
  explicit SigningCheck(signature::VerifyingKey key) : key_(std::move(key)) {}

  void operator()(std::string_view text, const record::Raise& raise) {
    record::FieldReader line = parser_->parse(text);
    const std::string_view type = record::history_type(line);
    if (type == record::InvokeLine::kType) {
      const auto payload = line.read<SigningPayload>();
      if (const auto digest = array_from_hex<32>(payload.digest))
        open_[line.read<record::InvokeLine>().op] = {*digest, payload.slot.value_or(-1)};
    } else if (type == record::AnswerLine::kType || type == record::NoAnswerLine::kType) {
      const auto request = open_.extract(line.read<record::RequestEnd>().op);
      if (request && line.read<record::AnswerLine>().outcome == "accepted")
        check(request.mapped(), line.read<SigningResult>(), raise);
    }
  }

 private:
  struct Request {
    Hash32 digest{};
    std::int64_t slot = -1;
  };

  void check(const Request& request, const SigningResult& result, const record::Raise& raise) {
    const std::string digest = to_hex(request.digest);
    const std::string_view hex = result.signature;
    const auto signature = array_from_hex<64>(hex);
    if (!signature || !key_.verifies(request.digest, *signature))
      return raise({"invalid-signature", "the signature of digest " + digest + " does not verify"});
    const std::string nonce(hex.substr(0, kNonceDigits));
    if (!nonces_.agrees(nonce, digest))
      raise({"nonce-reused", "nonce " + nonce + " signed two digests"});
    for (const std::string& commitment : split_at(result.commitments.value_or(""), ',')) {
      if (!commitment.empty() && !commitments_.agrees(commitment, digest + nonce))
        raise({"nonce-reused", "commitment " + commitment + " is in two signatures"});
    }
    const std::string slot = std::to_string(request.slot);
    if (request.slot >= 0 && !slots_.agrees(slot, digest))
      raise({"conflicting-signature", "slot " + slot + " was signed for two digests"});
  }

  signature::VerifyingKey key_;
  std::shared_ptr<record::LineParser> parser_ =
      std::make_shared<record::LineParser>();  // a LineCheck is copyable
  std::map<std::uint64_t, Request> open_;      // the load bounds the requests in flight
  record::RecentValues nonces_, commitments_, slots_;
};

}  // namespace

record::LineCheck signing_check(signature::VerifyingKey key) {
  return SigningCheck(std::move(key));
}

}  // namespace roulette::chaos::workload::signing
