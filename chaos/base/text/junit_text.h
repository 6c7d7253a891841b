// JUnit XML, as Ant writes it and Jenkins' xunit schema has it.
//
// Invariant: a suite's counts are those of its cases, and every text is escaped.
#pragma once

#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace roulette::chaos::inline base {

// CI systems show a skipped case as green.
enum class JunitResult : std::uint8_t { Passed, Failure, Error, Skipped };

struct JunitCase {
  std::string name;
  JunitResult result = JunitResult::Passed;
  std::string message = {};
  std::optional<double> took_s = {};
};

struct JunitSuite {
  std::string name;
  std::vector<JunitCase> cases = {};
  std::vector<std::pair<std::string, std::string>> properties = {};
};

[[nodiscard]] std::string junit_text(const std::string& name, std::span<const JunitSuite> suites);

}  // namespace roulette::chaos::inline base
