// See tested.h.
#include "chaos/evidence/tested.h"

#include <algorithm>
#include <set>
#include <utility>

#include "chaos/base/text/shallow_json.h"
#include "chaos/base/text/terminal_text.h"
#include "common/base/json_text.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

constexpr char kNotRecorded[] = "the run did not record it";
constexpr std::size_t kShortDigest = std::string_view("sha256:").size() + 12;

const json& section_of(const json& environment, const char* name) {
  static const json empty = json::object();
  const auto found = environment.find(name);
  return found != environment.end() && found->is_object() ? *found : empty;
}

void add_program(const std::string& part, const json& program, Tested& out) {
  if (const std::string version = string_member(program, "version"); !version.empty())
    out.push_back({part, "version", "the program", version});
  const std::string hash = string_member(program, "sha256");
  out.push_back({part, "executable", string_member(program, "path"),
                 hash.empty() ? "" : "sha256:" + hash, hash.empty() ? kNotRecorded : ""});
}

bool has_part(const Tested& tested, const std::string& part) {
  return std::ranges::count(tested, part, &TestedItem::part) > 0;
}

std::string value_text(const TestedItem& item) {
  const std::string text =
      item.kind == "version" ? item.value : item.name + " " + item.value.substr(0, kShortDigest);
  return text + (item.at_end ? " (first seen at the end of the run)" : "");
}

Tested items_of(Tested all, const std::string& part, const std::string& kind) {
  std::erase_if(all, [&](const TestedItem& one) { return one.part != part || one.kind != kind; });
  return all;
}

bool is_identified(const Tested& items) {
  return !items.empty() && std::ranges::count(items, "", &TestedItem::value) == 0;
}

bool is_stated(const Tested& items) {
  return std::ranges::count(items, "the experiment file", &TestedItem::name) > 0;
}

std::string only_in(Tested items, const Tested& others) {
  std::erase_if(items, [&](const TestedItem& one) {
    return one.value.empty() || std::ranges::count(others, one.value, &TestedItem::value) > 0;
  });
  return joined(items, ", ", value_text);
}

void compare_items(const std::string& what, const Tested& earlier, const Tested& later,
                   TestedChanges& out) {
  const std::string gone = only_in(earlier, later), added = only_in(later, earlier);
  const bool knew = is_identified(earlier), knows = is_identified(later);
  if (!gone.empty() && !added.empty())
    out.changed.push_back(what + " changed from " + gone + " to " + added);
  else if (!added.empty() && knew)
    out.changed.push_back(what + " " + added + " was added");
  else if (!gone.empty() && knows)
    out.changed.push_back(what + " " + gone + " was removed");
  if (!gone.empty() && !added.empty() && !is_stated(earlier) && !is_stated(later))
    out.new_build = true;
  if (knew && knows) return;
  const char* where = knew ? "the later run" : knows ? "the earlier run" : "either run";
  out.unknown.push_back(what + " was not identified in " + where);
}

}  // namespace

Tested tested_of(std::string_view environment_json) {
  const json environment = parse_shallow<json>(environment_json);
  Tested out;
  for (const auto& [name, program] : section_of(environment, "programs").items()) {
    if (!program.is_null()) add_program(name == "roulette" ? kToolPart : name, program, out);
  }
  for (const auto& [part, items] : section_of(environment, "software").items()) {
    for (const json& item : items)
      out.push_back({part, string_member(item, "kind"), string_member(item, "name"),
                     string_member(item, "value"), string_member(item, "problem"),
                     item.contains("at_end")});
  }
  const auto expect = [&out](const std::string& part, const std::string& path) {
    if (!has_part(out, part)) out.push_back({part, "executable", path, "", kNotRecorded});
  };
  for (const auto& [part, process] : section_of(environment, "parts").items())
    expect(part, string_member(process, "executable"));
  if (environment.contains("guest_signer")) expect("guest-signer", "");
  expect(kToolPart, "");
  std::ranges::stable_sort(out, {}, &TestedItem::part);
  return out;
}

std::string tested_line(const TestedItem& item) {
  const std::string unknown =
      item.name + (item.name.empty() ? "" : " ") + "was not identified: " + item.problem;
  return visible_line(item.part + ": " + item.kind + " " +
                      (item.value.empty() ? unknown : value_text(item)));
}

std::vector<std::string> TestedChanges::lines() const {
  std::vector<std::string> out = changed;
  out.insert(out.end(), unknown.begin(), unknown.end());
  if (out.empty()) return {"no recorded version, image, executable or script has changed"};
  std::ranges::transform(out, out.begin(), visible_line);
  return out;
}

TestedChanges compare_tested(const Tested& earlier, const Tested& later) {
  if (earlier.empty() || later.empty()) return {{}, {"a run did not record what it tested"}};
  std::set<std::pair<std::string, std::string>> kinds;
  std::set<std::string> lone_parts;
  for (const Tested* run : {&earlier, &later}) {
    for (const TestedItem& item : *run) {
      if (has_part(earlier, item.part) && has_part(later, item.part))
        kinds.emplace(item.part, item.kind);
      else
        lone_parts.insert(item.part + (run == &later ? " was added" : " was removed"));
    }
  }
  TestedChanges out{{lone_parts.begin(), lone_parts.end()}, {}};
  for (const auto& [part, kind] : kinds)
    compare_items(part + ": " + kind, items_of(earlier, part, kind), items_of(later, part, kind),
                  out);
  return out;
}

}  // namespace roulette::chaos::evidence
