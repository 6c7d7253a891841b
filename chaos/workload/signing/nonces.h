// The nonces that a signature and its members' commitments show.
//
// Invariant: a nonce and its negative have the same text.
#pragma once

#include <cstddef>
#include <set>
#include <string>
#include <vector>

#include "chaos/workload/signing/signing_lines.h"
#include "chaos/workload/signing/signing_plan.h"

namespace roulette::chaos::workload::signing {

inline constexpr std::size_t kScalarDigits = 64;

// `signature`: 64 bytes in hex.
[[nodiscard]] std::string nonce_of(const SigningPlan& plan, const std::string& signature);
[[nodiscard]] std::set<std::string> nonces_in(const std::vector<std::string>& commitments);
// The nonces of one answer's commitments and signatures. A signature's nonce has the prefix "R=",
// so it never matches a commitment.
[[nodiscard]] std::set<std::string> all_nonces(const SigningPlan& plan,
                                               const std::string& signature,
                                               const SignedMessage& message,
                                               const std::vector<std::string>& commitments);
// Among the commitments of one signature.
[[nodiscard]] bool repeats_a_nonce(const std::vector<std::string>& commitments);
// Of a record's field that has hex strings with commas between them.
[[nodiscard]] std::vector<std::string> listed_hex(const std::string& text);

}  // namespace roulette::chaos::workload::signing
