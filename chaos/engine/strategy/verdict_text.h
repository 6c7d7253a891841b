// A run's verdict for a terminal: its details, and then a few closing lines.
//
// Invariant: the last line is the verdict's name alone, and each reason is in the text once.
#pragma once

#include <cstddef>
#include <optional>
#include <string>

#include "chaos/judge/verdict.h"

namespace roulette::chaos::engine {

struct VerdictText {
  std::string details, closing;
};

// `program` is the tool as it was called. Without `columns` no line is broken, as a log wants it.
[[nodiscard]] VerdictText verdict_text(const judge::Verdict& verdict, const std::string& run_dir,
                                       const std::string& program,
                                       std::optional<std::size_t> columns);
// Both parts, on stderr.
void print_verdict(const judge::Verdict& verdict, const std::string& run_dir,
                   const std::string& program);
// The details now, and the closing lines when the command ends, after its line on the cleanup.
void print_final_verdict(const judge::Verdict& verdict, const std::string& run_dir,
                         const std::string& program);

[[nodiscard]] std::string milliseconds_text(double ms);

}  // namespace roulette::chaos::engine
