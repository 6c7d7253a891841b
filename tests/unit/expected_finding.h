// Assertions on what the judge found, by code and arguments and not by its English.
//
// An expectation is a Finding: "stale-answer", or {"stale-answer", {{"key", "key-2"}}}. What was
// found must have that code and at least its arguments, record references and causes. A reference
// without a line stands for any line of its file, and `detail` for any text that contains it.
// Invariant: a code or name that no template has fails the test, so a typo cannot pass CHECK_FALSE.
#pragma once

#include <algorithm>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/judge/verdict.h"
#include "chaos/judge/wording.h"

namespace roulette::chaos::judge::test {
namespace matching {

inline std::string_view template_of(const std::string& code) {
  for (const auto table : wording_tables()) {
    const auto found = std::ranges::find(table, code, &Wording::code);
    if (found != table.end()) return found->text;
  }
  FAIL("no finding has the code " << code);
  return {};
}

inline void require_known(const Finding& expected) {
  const std::string_view form = template_of(expected.code);
  const auto require_placeholder = [&](const std::string& name) {
    if (name != "at" && form.find("{" + name + "}") == std::string_view::npos &&
        form.find("{" + name + "#") == std::string_view::npos)
      FAIL("the template of " << expected.code << " has no " << name);
  };
  for (const auto& argument : expected.arguments) require_placeholder(argument.first);
  for (const auto& record : expected.records) require_placeholder(record.first);
  for (const Finding& cause : expected.causes) require_known(cause);
}

inline bool matches(const Finding& found, const Finding& expected) {
  const auto has_record = [&](const auto& wanted) {
    const auto record = found.records.find(wanted.first);
    return record != found.records.end() && record->second.file == wanted.second.file &&
           (wanted.second.line == 0 || record->second.line == wanted.second.line);
  };
  const auto has_cause = [&](const Finding& wanted) {
    return std::ranges::any_of(found.causes,
                               [&](const Finding& cause) { return matches(cause, wanted); });
  };
  return found.code == expected.code &&
         (expected.invariant.empty() || found.invariant == expected.invariant) &&
         found.detail.find(expected.detail) != std::string::npos &&
         std::ranges::includes(found.arguments, expected.arguments) &&
         std::ranges::all_of(expected.records, has_record) &&
         std::ranges::all_of(expected.causes, has_cause);
}

inline bool contains(const std::vector<Finding>& findings, const Finding& expected) {
  return std::ranges::any_of(findings, [&](const Finding& found) {
    return matches(found, expected) || contains(found.causes, expected);
  });
}

inline bool refers_to(const Finding& found, const std::string& file) {
  return std::ranges::any_of(found.records,
                             [&](const auto& record) { return record.second.file == file; }) ||
         std::ranges::any_of(found.causes,
                             [&](const Finding& cause) { return refers_to(cause, file); });
}

// Catch prints these lines if the assertion fails.
inline void describe(const std::vector<Finding>& findings, const Finding& expected) {
  UNSCOPED_INFO("expected " << expected.code << ": " << judge::text_of(expected));
  for (const Finding& found : findings)
    UNSCOPED_INFO("found " << found.code << ": " << judge::text_of(found));
}

}  // namespace matching

// One of the findings matches, or a cause of one at any depth.
inline bool has_finding(const std::vector<Finding>& findings, const Finding& expected) {
  matching::require_known(expected);
  matching::describe(findings, expected);
  return matching::contains(findings, expected);
}

// The finding itself matches.
inline bool is_finding(const std::optional<Finding>& found, const Finding& expected) {
  return found ? has_finding({*found}, expected) && matching::matches(*found, expected)
               : has_finding({}, expected);
}

inline bool has_reason(const Verdict& verdict, const Finding& expected) {
  std::vector<Finding> reasons = verdict.findings.fail;
  reasons.insert(reasons.end(), verdict.findings.inconclusive.begin(),
                 verdict.findings.inconclusive.end());
  return has_finding(reasons, expected);
}

inline bool has_note(const InvariantResult& result, const Finding& expected) {
  return has_finding(result.notes, expected);
}

// Among the violations that refer to a record of `file`.
inline bool has_violation(const InvariantResult& result, const std::string& file,
                          const Finding& expected) {
  std::vector<Finding> in_file = result.findings;
  std::erase_if(in_file, [&](const Finding& found) { return !matching::refers_to(found, file); });
  return has_finding(in_file, expected);
}

// A reader's complaints have one code between them, so their words tell them apart.
inline Finding invalid_record(const std::string& words) {
  return Finding("record-invalid").with_detail(words);
}

}  // namespace roulette::chaos::judge::test
