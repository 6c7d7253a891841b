// See destination.h.
#include "chaos/targets/system/destination.h"

#include "chaos/base/process/program_answer.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kConfigurationLimit = seconds(30);
constexpr std::size_t kShortDigestDigits = 16;

}  // namespace

std::optional<std::string> local_configuration(const std::vector<std::string>& words) {
  const ProgramOutput output = program_output(words, kConfigurationLimit, Stderr::Discard);
  return output.succeeded() ? std::optional(output.text) : std::nullopt;
}

std::string short_digest(const std::string& text) {
  return to_hex(crypto::sha256(as_bytes(text))).substr(0, kShortDigestDigits);
}

}  // namespace roulette::chaos::targets
