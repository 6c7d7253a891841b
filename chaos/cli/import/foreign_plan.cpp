// Tells the kinds of file apart, and keeps track of a document's fields: see foreign_plan.h.
#include "chaos/cli/import/foreign_plan.h"
#include "chaos/base/text/words.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <sstream>

namespace roulette::chaos::cli {
namespace {

std::string first_line(const std::string& text) {
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) {
    const std::size_t first = line.find_first_not_of(" \t\r");
    if (first != std::string::npos && line[first] != '#') return line.substr(first);
  }
  return "";
}

// No YAML of these tools begins with a word that no colon follows. What is not plain text is left
// to the YAML reader, which says what is wrong with it.
bool looks_like_commands(const std::string& text) {
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] == '\0' || (text[i] == '\r' && text[i + 1] != '\n')) return false;
  }
  const std::string line = first_line(text);
  const std::string word = line.substr(0, line.find_first_of(" \t\r"));
  const bool ascii = std::ranges::all_of(word, [](char c) { return c > 0x20 && c < 0x7f; });
  const std::size_t next = line.find_first_not_of(" \t", word.size());
  return !word.empty() && ascii && word.find_first_of("{}[]\"'-:%`") != 0 &&
         !word.starts_with("//") && !word.ends_with(':') &&
         (next == std::string::npos || line[next] != ':');
}

void read_document(const experiment::YamlDocument& document, ForeignPlan& out) {
  ForeignFields fields(document, out);
  const json* named = fields.find("/kind");
  const std::string kind = named == nullptr ? "" : text_of(*named);
  if (document.tree.contains("method"))
    read_toolkit(fields);
  else if (kind == "PodChaos" || kind == "Schedule" ||
           (kind == "NetworkChaos" && out.cluster.is_given()))
    read_pod_chaos(fields);
  else if (kind == "NetworkChaos")
    fields.refuse("/kind",
                  "unlike a PodChaos, a NetworkChaos needs a cluster: pass --context NAME");
  else if (kind == "ChaosEngine")
    read_chaos_engine(fields);
  else
    fields.refuse("/kind",
                  "this is not a Chaos Toolkit experiment, a PodChaos or Schedule of Chaos Mesh, a "
                  "ChaosEngine of Litmus, or a script of Pumba commands");
}

// "12" or "1.5" of a unit.
std::optional<std::int64_t> scaled_ms(std::string_view digits, double unit_ms) {
  double value = 0;
  const char* end = digits.data() + digits.size();
  const auto read = std::from_chars(digits.data(), end, value, std::chars_format::fixed);
  if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  const double ms = value * unit_ms;
  if (!(ms >= 0 && ms <= kForeignHourMs) || std::abs(ms - std::round(ms)) > 1e-6)
    return std::nullopt;
  return std::llround(ms);
}

}  // namespace

bool can_be_name(const std::string& name, bool unit) {
  constexpr std::string_view kUnit = ".service";
  if (!is_word_of(name, unit ? "_.-@:\\" : "_.-") || name.front() == '-') return false;
  return unit ? name.size() > kUnit.size() && name.ends_with(kUnit)
              : name.front() != '_' && name.front() != '.';
}

std::string text_of(const json& value) {
  return value.is_string() ? value.get<std::string>() : value.is_null() ? "" : value.dump();
}

std::string last_key(const std::string& pointer) {
  return json::json_pointer(pointer).back();
}

const json* ForeignFields::find(const std::string& pointer) const {
  if (!document_.lines.contains(pointer)) return nullptr;
  const json& found = document_.tree.at(json::json_pointer(pointer));
  const bool blank = found.is_string() ? found.get<std::string>().empty() : found.empty();
  return blank ? nullptr : &found;
}

const json* ForeignFields::take(const std::string& pointer) {
  taken_.insert(pointer);
  return find(pointer);
}

std::string ForeignFields::text(const std::string& pointer, const std::string& otherwise) {
  const json* found = take(pointer);
  if (found == nullptr) return otherwise;
  if (found->is_primitive()) return text_of(*found);
  refuse(pointer, last_key(pointer) + ": write one value, not a list or a map");
  return otherwise;
}

std::vector<std::string> ForeignFields::texts(const std::string& pointer) {
  std::vector<std::string> out;
  for (const std::string& member : members(pointer, json::value_t::array))
    out.push_back(text(member));
  return out;
}

std::vector<std::string> ForeignFields::members(const std::string& pointer, json::value_t kind) {
  const json* found = find(pointer);
  if (found == nullptr) return {};
  if (found->type() != kind) {
    refuse(pointer,
           last_key(pointer) + (kind == json::value_t::array ? ": write a list" : ": write a map"));
    return {};
  }
  std::vector<std::string> out;
  for (const auto& [key, inner] : found->items())
    out.push_back((json::json_pointer(pointer) / key).to_string());
  if (found->is_object())
    std::ranges::sort(out, {}, [&](const std::string& one) { return document_.offsets.at(one); });
  return out;
}

int ForeignFields::line(std::string pointer) const {
  while (!pointer.empty() && !document_.lines.contains(pointer)) pointer.resize(pointer.rfind('/'));
  return document_.lines.at(pointer);
}

void ForeignFields::refuse(const std::string& pointer, const std::string& why) {
  taken_.insert(pointer);
  out_.refused.push_back({line(pointer), why});
}

void ForeignFields::refuse_if_given(const std::string& pointer, const std::string& why) {
  if (take(pointer) != nullptr) refuse(pointer, last_key(pointer) + ": " + why);
}

void ForeignFields::aside(const std::string& pointer, const std::string& why) {
  if (take(pointer) != nullptr)
    out_.aside.push_back({line(pointer), last_key(pointer) + ": " + why});
}

void ForeignFields::differs(const std::string& pointer, const std::string& what) {
  out_.differs.push_back({line(pointer), what});
}

bool ForeignFields::read_step(const std::string& pointer, const std::function<void()>& read) {
  const std::size_t kills = out_.kills.size(), differences = out_.differs.size();
  const std::size_t refusals = out_.refused.size();
  read();
  refuse_rest(pointer);
  taken_.insert(pointer);
  if (out_.refused.size() == refusals) return true;
  out_.kills.resize(kills);
  out_.differs.resize(differences);
  return false;
}

void ForeignFields::refuse_rest(const std::string& pointer) {
  const json* node = find(pointer);
  if (node == nullptr || taken_.contains(pointer)) return;
  const auto below = taken_.lower_bound(pointer + "/");
  const bool opened = below != taken_.end() && below->starts_with(pointer + "/");
  if (opened && node->is_structured()) {
    for (const std::string& member : members(pointer, node->type())) refuse_rest(member);
    return;
  }
  refuse(pointer, last_key(pointer) +
                      (opened ? ": write a map" : ": this field is unknown or cannot be imported"));
}

std::optional<std::int64_t> read_seconds_ms(std::string_view text) {
  return scaled_ms(text, 1000);
}

std::optional<std::int64_t> read_duration_ms(std::string_view text) {
  if (text == "0") return 0;
  std::int64_t total = 0;
  do {
    const std::size_t digits = std::min(text.find_first_not_of("0123456789."), text.size());
    const std::size_t end = std::min(text.find_first_of("0123456789.", digits), text.size());
    const std::string_view unit = text.substr(digits, end - digits);
    const double unit_ms = unit == "ms"  ? 1
                           : unit == "s" ? 1000
                           : unit == "m" ? 60'000
                           : unit == "h" ? 3'600'000
                                         : 0;
    const auto part = scaled_ms(text.substr(0, digits), unit_ms);
    if (unit_ms == 0 || !part) return std::nullopt;
    total += *part;
    text.remove_prefix(end);
  } while (!text.empty());
  return total <= kForeignHourMs ? std::optional(total) : std::nullopt;
}

std::optional<bool> read_go_boolean(std::string_view text) {
  for (const std::string_view word : {"1", "t", "T", "true", "True", "TRUE"}) {
    if (text == word) return true;
  }
  for (const std::string_view word : {"0", "f", "F", "false", "False", "FALSE"}) {
    if (text == word) return false;
  }
  return std::nullopt;
}

Result<ForeignPlan> read_foreign_plan(const std::string& written, const std::string& name,
                                      const ImportCluster& cluster) {
  constexpr std::string_view kMark = "\xef\xbb\xbf";  // that some editors put first
  const std::string text = written.substr(written.starts_with(kMark) ? kMark.size() : 0);
  ForeignPlan out;
  out.cluster = cluster;
  if (looks_like_commands(text)) {
    read_script(text, out);
  } else {
    const auto documents = experiment::parse_yaml_documents(text, name);
    if (!documents) return documents.error();
    for (const experiment::YamlDocument& document : *documents) read_document(document, out);
  }
  if (out.kills.empty() && out.refused.empty())
    return Error{ErrorKind::Usage, name + ": it has no kill or pause to import"};
  return out;
}

}  // namespace roulette::chaos::cli
