// See signing_watch.h.
#include "chaos/workload/signing/signing_watch.h"

#include <map>

#include "chaos/record/growing_file.h"
#include "chaos/record/recent_values.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kNonceDigits = 64;

class SigningCheck {
 public:
  explicit SigningCheck(signature::PublicKey key) : key_(std::move(key)) {}

  void operator()(std::string_view line, const record::Raise& raise) {
    const std::string_view type = record::text_field(line, "type");
    const std::int64_t op = record::number_field(line, "op");
    if (type == "invoke") {
      if (const auto digest = array_from_hex<32>(record::text_field(line, "digest")))
        open_[op] = {*digest, record::number_field(line, "slot", -1)};
    } else if (type == "answer" || type == "no_answer") {
      const auto request = open_.extract(op);
      if (request && record::text_field(line, "told") == "accepted")
        check(request.mapped(), line, raise);
    }
  }

 private:
  struct Request {
    Hash32 digest{};
    std::int64_t slot = -1;
  };

  void check(const Request& request, std::string_view answer, const record::Raise& raise) {
    const std::string digest = to_hex(request.digest);
    const std::string_view hex = record::text_field(answer, "signature");
    const auto signature = array_from_hex<64>(hex);
    if (!signature || !key_.verifies(request.digest, *signature))
      return raise({"invalid-signature", "the signature of digest " + digest + " does not verify"});
    const std::string nonce(hex.substr(0, kNonceDigits));
    if (!nonces_.agrees(nonce, digest))
      raise({"nonce-reused", "nonce " + nonce + " signed two digests"});
    for (const std::string_view commitment : record::list_field(answer, "commitments")) {
      if (!commitments_.agrees(commitment, digest + nonce))
        raise({"nonce-reused", "commitment " + std::string(commitment) + " is in two signatures"});
    }
    const std::string slot = std::to_string(request.slot);
    if (request.slot >= 0 && !slots_.agrees(slot, digest))
      raise({"conflicting-signature", "slot " + slot + " was signed for two digests"});
  }

  signature::PublicKey key_;
  std::map<std::int64_t, Request> open_;  // the load bounds the requests in flight
  record::RecentValues nonces_, commitments_, slots_;
};

}  // namespace

record::LineCheck signing_check(signature::PublicKey key) {
  return SigningCheck(std::move(key));
}

}  // namespace roulette::chaos::workload::signing
