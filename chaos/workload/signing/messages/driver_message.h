// Reads the message and the signatures in a driver's answer to `sign_message`.
//
// Invariant: it only decodes, within its limits. answer_check.h decides whether they are valid.
#pragma once

#include <cstddef>
#include <string>

#include "chaos/workload/signing/answer_check.h"
#include "common/json/json.h"

namespace roulette::chaos::workload::signing {

inline constexpr std::size_t kMostMessageBytes = std::size_t{16} * 1024;  // with its inner ones
inline constexpr std::size_t kMostInnerMessages = 8;

// Without a signature, `undecodable` says what is wrong. It never quotes the driver.
[[nodiscard]] SigningResult read_driver_message(const AnswerCheck& check, const json& result);

// What is wrong with an answer, and the remedy.
[[nodiscard]] std::string message_advice(AnswerDefect defect);

}  // namespace roulette::chaos::workload::signing
