// See findings_page.h.
#include "chaos/evidence/programme/findings_page.h"

#include <algorithm>
#include <regex>
#include <string_view>
#include <vector>

#include "chaos/judge/wording.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr char kIntroduction[] = R"(# Findings

This page is generated: `roulette explain --findings > docs/reference/findings.md`.

A **finding** is one thing that the judge found in a run's records: a violation, a reason why the
run is `inconclusive`, or what it did not test. `verdict.json` and `roulette explain RUN
--json` give its code. Scripts should use the code, because the sentences can change between
releases.

In a message, words in *italics* are filled in from the run, and text in [brackets] appears only
where it applies. *causes* stands for further findings from this page. A finding with a cause
takes the remedy of that cause.

## Findings with a remedy
| code | message | remedy |
|---|---|---|
)";

constexpr char kOthers[] = R"(
## Other findings
These are causes of other findings, notes, damaged records, or defects of the built-in cluster.
Open the record that the message names (`FILE:LINE`, see [Records](records.md)) and look up the
invariant in [The verdict](../audit/verdict.md). If a record is damaged, run the experiment
again. [Read a failure](../start/reading-a-failure.md) is a worked example.

| code | message |
|---|---|
)";

std::string table_cell(std::string_view text) {
  static const std::regex special(R"([|])");
  return " " + std::regex_replace(std::string(text), special, "\\$&") + " |";
}

std::string message_cell(std::string_view form) {
  static const std::regex with_noun(R"(\{(\w+)#([^}]*)\})"), plain(R"(\{(\w+)\})");
  static const std::regex bracket(R"([\[\]])");
  std::string text = std::regex_replace(std::string(form), with_noun, "*$1* $2s");
  text = std::regex_replace(text, plain, "*$1*");
  return table_cell(std::regex_replace(text, bracket, "\\$&"));
}

}  // namespace

std::string findings_markdown() {
  std::vector<judge::Wording> all;
  for (const auto table : judge::wording_tables())
    all.insert(all.end(), table.begin(), table.end());
  std::ranges::sort(all, {}, &judge::Wording::code);
  std::string with_remedy, others;
  for (const judge::Wording& one : all) {
    const std::string row = "| `" + std::string(one.code) + "` |" + message_cell(one.text);
    if (one.remedy.empty())
      others += row + "\n";
    else
      with_remedy += row + table_cell(one.remedy) + "\n";
  }
  return kIntroduction + with_remedy + kOthers + others;
}

}  // namespace roulette::chaos::evidence::programme
