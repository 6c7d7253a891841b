// How a series verifies the answers that each of its keys signs.
//
// Invariant: a key keeps its cosigners, its threshold and its form of message for as long as the
// series lasts. With others, its earlier answers would not verify or not be found, and a repeated
// nonce would go unnoticed. Keys that are all new have nothing to be compared with.
#pragma once

#include <filesystem>
#include <string>

#include "chaos/workload/signing/answer_check.h"
#include "chaos/workload/signing/signing_plan.h"
#include "common/base/result.h"

namespace roulette::chaos::workload::signing {

// Stands for the key in the names of a series' files.
[[nodiscard]] std::string key_in_file_name(const signature::VerifyingKey& key);

// Preflight, if an earlier run has verified one of these keys in another way.
[[nodiscard]] Status check_series_keys(const std::filesystem::path& series, const SigningPlan& plan,
                                       const AnswerCheck& check);
// Call it once an answer has verified, so that a mistake in the file can still be corrected.
[[nodiscard]] Status keep_series_keys(const std::filesystem::path& series, const SigningPlan& plan,
                                      const AnswerCheck& check);

}  // namespace roulette::chaos::workload::signing
