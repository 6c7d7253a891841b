// Violations that a signer's responses show at once: see line_check.h.
#include <map>

#include "chaos/record/growing_file.h"
#include "chaos/record/line_check.h"
#include "chaos/record/recent_values.h"

namespace roulette::chaos::record {
namespace {

constexpr std::size_t kNonceDigits = 64;

class SigningCheck {
 public:
  explicit SigningCheck(signature::PublicKey key) : key_(std::move(key)) {}

  void operator()(std::string_view line, const Raise& raise) {
    const std::string_view type = text_field(line, "type");
    const std::int64_t op = number_field(line, "op");
    if (type == "invoke") {
      if (const auto digest = array_from_hex<32>(text_field(line, "digest")))
        open_[op] = {*digest, number_field(line, "slot", -1)};
    } else if (type == "answer" || type == "no_answer") {
      const auto request = open_.extract(op);
      if (request && text_field(line, "told") == "accepted") check(request.mapped(), line, raise);
    }
  }

 private:
  struct Request {
    Hash32 digest{};
    std::int64_t slot = -1;
  };

  void check(const Request& request, std::string_view answer, const Raise& raise) {
    const std::string digest = to_hex(request.digest);
    const std::string_view hex = text_field(answer, "signature");
    const auto signature = array_from_hex<64>(hex);
    if (!signature || !key_.verifies(request.digest, *signature))
      return raise({"invalid-signature", "the signature of digest " + digest + " does not verify"});
    const std::string nonce(hex.substr(0, kNonceDigits));
    if (!nonces_.agrees(nonce, digest))
      raise({"nonce-reused", "nonce " + nonce + " signed two digests"});
    for (const std::string_view commitment : list_field(answer, "commitments")) {
      if (!commitments_.agrees(commitment, digest + nonce))
        raise({"nonce-reused", "commitment " + std::string(commitment) + " is in two signatures"});
    }
    const std::string slot = std::to_string(request.slot);
    if (request.slot >= 0 && !slots_.agrees(slot, digest))
      raise({"conflicting-signature", "slot " + slot + " was signed for two digests"});
  }

  signature::PublicKey key_;
  std::map<std::int64_t, Request> open_;  // the load bounds the requests in flight
  RecentValues nonces_, commitments_, slots_;
};

}  // namespace

LineCheck signing_check(signature::PublicKey key) {
  return SigningCheck(std::move(key));
}

}  // namespace roulette::chaos::record
