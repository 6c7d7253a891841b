// See nonces.h.
#include "chaos/workload/signing/nonces.h"

#include "chaos/base/text/words.h"
#include "chaos/workload/signing/answer_check.h"
#include "common/base/strings.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr std::size_t kPointDigits = 66;

}  // namespace

// R and -R come from the nonces k and -k, and are one nonce. BIP 340 and ECDSA give only x. Ed25519
// gives y, and the sign of x in the highest bit (RFC 8032, 5.1.2).
std::string nonce_of(const SigningPlan& plan, const std::string& signature) {
  Bytes nonce = from_hex(signature.substr(0, kScalarDigits)).value_or(Bytes(1));
  if (plan.scheme == "ed25519") nonce.back() &= 0x7fU;
  return to_hex(nonce);
}

// One or two compressed points, likewise without their signs. Anything else is compared as it is.
std::set<std::string> nonces_in(const std::vector<std::string>& commitments) {
  std::set<std::string> out;
  for (const std::string& text : commitments) {
    if (text.size() != kPointDigits && text.size() != 2 * kPointDigits) {
      out.insert(text);
      continue;
    }
    for (std::size_t at = 0; at < text.size(); at += kPointDigits)
      out.insert(text.substr(at + 2, kScalarDigits));
  }
  return out;
}

std::set<std::string> all_nonces(const SigningPlan& plan, const std::string& signature,
                                 const SignedMessage& message,
                                 const std::vector<std::string>& commitments) {
  std::set<std::string> out = nonces_in(commitments);
  for (const std::string& one : all_signatures(signature, message))
    out.insert("R=" + nonce_of(plan, one));
  return out;
}

bool repeats_a_nonce(const std::vector<std::string>& commitments) {
  std::size_t listed = 0;
  for (const std::string& text : commitments) listed += text.size() == 2 * kPointDigits ? 2U : 1U;
  return nonces_in(commitments).size() < listed;
}

std::vector<std::string> listed_hex(const std::string& text) {
  std::vector<std::string> out = split_at(lower_case(text), ',');
  std::erase(out, "");
  return out;
}

}  // namespace roulette::chaos::workload::signing
