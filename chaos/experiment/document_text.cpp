// See document_text.h.
#include "chaos/experiment/document_text.h"

#include <algorithm>
#include <array>
#include <sstream>
#include <string_view>
#include <utility>
#include <vector>

#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

constexpr std::size_t kColumns = 100;

// JSON and YAML have "${" only inside quoted strings, where an escape means the same.
std::string without_variables(std::string text) {
  for (std::size_t at = 0; (at = text.find("${", at)) != std::string::npos;)
    text.replace(at, 1, "\\u0024");
  return text;
}

// As the manual writes them. Other keys follow in the order of the alphabet.
std::vector<std::string> ordered_keys(const json& object) {
  static constexpr std::array<std::string_view, 14> kFirst{
      "title",    "description", "tags",   "name",   "version", "seed",    "system",
      "workload", "sequence",    "faults", "target", "among",   "trigger", "point"};
  std::vector<std::string> out;
  for (const auto& item : object.items()) out.push_back(item.key());
  std::ranges::stable_sort(out, {}, [](const std::string& key) {
    return std::ranges::find(kFirst, key) - kFirst.begin();
  });
  return out;
}

// A JSON string is a YAML string too. Only plain words go without quotes.
std::string scalar(const json& value) {
  if (!value.is_string()) return value.dump();
  const auto& text = value.text();
  const std::string lower = lower_case(text);
  const bool plain = consists_of(lower, "abcdefghijklmnopqrstuvwxyz0123456789_-./") &&
                     consists_of(lower.substr(0, 1), "abcdefghijklmnopqrstuvwxyz/") &&
                     lower != "true" && lower != "false" && lower != "null";
  return plain ? text : value.dump();
}

std::string one_line(const json& value) {
  if (value.is_array()) return "[" + joined(value, ", ", one_line) + "]";
  if (!value.is_object()) return scalar(value);
  const auto pair = [&](const std::string& key) {
    return scalar(key) + ": " + one_line(value.at(key));
  };
  return "{" + joined(ordered_keys(value), ", ", pair) + "}";
}

// Printable ASCII with single blanks between words, which survives folding. Escapes do not work
// there.
bool is_prose(const json& value) {
  if (!value.is_string()) return false;
  const auto& text = value.text();
  return std::ranges::all_of(text, [](char c) { return c >= ' ' && c <= '~' && c != '$'; }) &&
         (" " + text + " ").find("  ") == std::string::npos;
}

std::string folded(const std::string& text, const std::string& margin) {
  std::string out;
  std::string line;
  std::istringstream words(text);
  for (std::string word; words >> word; line += (line.empty() ? margin : " ") + word) {
    if (!line.empty() && line.size() + 1 + word.size() > kColumns)
      out += std::exchange(line, "") + "\n";
  }
  return out + line + "\n";
}

// `head` is the line so far: the indentation, then "key:" or "-".
void write(const json& value, const std::string& head, std::size_t indent, std::string& out) {
  const std::string line = head + " " + one_line(value);
  if (line.size() > kColumns && is_prose(value)) {
    out += head + " >-\n" + folded(value, std::string(indent, ' '));
    return;
  }
  if (line.size() <= kColumns || !value.is_structured() || value.empty()) {
    out += line + "\n";
    return;
  }
  const std::string margin(indent, ' ');
  const bool is_item = head.ends_with("-");
  if (!is_item || value.is_array()) out += head + "\n";
  if (value.is_array()) {
    for (const json& item : value) write(item, margin + "-", indent + 2, out);
    return;
  }
  std::string start = is_item ? head + " " : margin;
  for (const std::string& key : ordered_keys(value)) {
    write(value.at(key), start + scalar(key) + ":", indent + 2, out);
    start = margin;
  }
}

}  // namespace

std::string json_document(const json& document) {
  return without_variables(document.dump(1) + "\n");
}

std::string yaml_document(const json& document) {
  std::string out;
  for (const std::string& key : ordered_keys(document))
    write(document.at(key), scalar(key) + ":", 2, out);
  return without_variables(out);
}

}  // namespace roulette::chaos::experiment
