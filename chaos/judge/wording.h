// English for findings, from tables of templates by code.
//
// In a template, `{name}` is an argument or a record reference, `{causes}` and `{detail}` are those
// members of the finding, and a part in `[brackets]` is left out when a placeholder in it is empty.
// `{count#block}` is a number with its noun: "1 block", "2 blocks".
// The reference "at" is put in front ("events.ndjson:12: ...") unless the template places it.
// Invariant: no verdict depends on anything here.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/judge/finding.h"

namespace roulette::chaos::judge {

// Raised with every release whose templates or views (chaos/evidence/views.h) give other bytes for
// the same records. Text of an older wording is covered by the signature only.
inline constexpr std::int64_t kWording = 7;

struct Wording {
  std::string_view code;
  std::string_view text;
  std::string_view remedy = {};  // what to do about it; not a template
};

// An entry of the registry: the wording that stands beside one claim or one kind of fault.
struct WordingTable {
  std::span<const Wording> table;
};

// One table a file (wording_*.cpp).
[[nodiscard]] std::span<const Wording> run_wording();         // records, faults, coverage: any run
[[nodiscard]] std::span<const Wording> own_system_wording();  // parts and taps: any workload
// These two, and those of the registry (WordingTable, and run_judge.h).
[[nodiscard]] std::vector<std::span<const Wording>> wording_tables();

[[nodiscard]] std::string text_of(const Finding& finding);
[[nodiscard]] std::string text_of(const RecordRef& record);  // "events.ndjson:12"
// The remedy of its first cause that has one, else its own; empty where there is none.
[[nodiscard]] std::string remedy_of(const Finding& finding);
[[nodiscard]] std::string seconds_text(double ms);  // "1.5 s"

}  // namespace roulette::chaos::judge
