// Filling in templates: see wording.h.
#include "chaos/judge/wording.h"

#include <algorithm>

#include "chaos/experiment/registry.h"
#include "chaos/judge/run_judge.h"
#include "common/base/strings.h"

namespace roulette::chaos::judge {
namespace {

const Wording* wording_for(const std::string& code) {
  for (const auto table : wording_tables()) {
    const auto found = std::ranges::find(table, code, &Wording::code);
    if (found != table.end()) return &*found;
  }
  return nullptr;
}

std::string argument_text(const ArgumentValue& value) {
  if (const auto* number = std::get_if<std::int64_t>(&value)) return std::to_string(*number);
  if (const auto* text = std::get_if<std::string>(&value)) return *text;
  return joined(std::get<std::vector<std::string>>(value), ", ");
}

std::string placeholder_text(const Finding& finding, const std::string& name) {
  if (const auto found = finding.arguments.find(name); found != finding.arguments.end())
    return argument_text(found->second);
  if (const auto found = finding.records.find(name); found != finding.records.end())
    return text_of(found->second);
  if (name == "detail") return finding.detail;
  if (name == "invariant") return finding.invariant;
  if (name != "causes") return "";
  return joined(finding.causes, "; ", [](const Finding& cause) { return text_of(cause); });
}

// "name", or "name#noun" for a number with its noun.
std::string placeholder_with_noun(const Finding& finding, std::string_view placeholder) {
  const std::size_t mark = placeholder.find('#');
  std::string value = placeholder_text(finding, std::string(placeholder.substr(0, mark)));
  if (mark == std::string_view::npos || value.empty()) return value;
  return value + " " + std::string(placeholder.substr(mark + 1)) + (value == "1" ? "" : "s");
}

// One pass over the template, so that braces in a user's text stay text.
std::string filled_template(std::string_view form, const Finding& finding) {
  std::string out;
  std::size_t optional_from = 0;
  bool complete = true;
  for (std::size_t i = 0; i < form.size(); ++i) {
    const std::size_t close = form[i] == '{' ? form.find('}', i) : std::string_view::npos;
    if (close != std::string_view::npos) {
      const std::string value = placeholder_with_noun(finding, form.substr(i + 1, close - i - 1));
      complete = complete && !value.empty();
      out += value;
      i = close;
    } else if (form[i] == '[') {
      optional_from = out.size();
      complete = true;
    } else if (form[i] != ']') {
      out += form[i];
    } else if (!complete) {
      out.resize(optional_from);
    }
  }
  return out;
}

}  // namespace

std::vector<std::span<const Wording>> wording_tables() {
  std::vector out{run_wording(), own_system_wording()};
  for (const auto& [name, entry] : experiment::registry().all<RunJudge>())
    out.push_back(entry->wording);
  for (const auto& [name, entry] : experiment::registry().all<WordingTable>())
    out.push_back(entry->table);
  return out;
}

std::string text_of(const RecordRef& record) {
  return record.line == 0 ? record.file : record.file + ":" + std::to_string(record.line);
}

std::string text_of(const Finding& finding) {
  const Wording* wording = wording_for(finding.code);
  // A missing template must not cost a run its verdict; tests/lint/wording_test.py finds it.
  const std::string_view form = wording == nullptr ? finding.code : wording->text;
  const auto at = finding.records.find("at");
  const bool in_front = at != finding.records.end() && form.find("{at}") == std::string_view::npos;
  return (in_front ? text_of(at->second) + ": " : "") + filled_template(form, finding);
}

std::string remedy_of(const Finding& finding) {
  for (const Finding& cause : finding.causes) {
    if (std::string remedy = remedy_of(cause); !remedy.empty()) return remedy;
  }
  const Wording* wording = wording_for(finding.code);
  return wording == nullptr ? "" : std::string(wording->remedy);
}

std::string seconds_text(double ms) {
  return formatted("%.1f s", ms / 1000);
}

}  // namespace roulette::chaos::judge
