// Text in, text out: see variables.h.
#include "chaos/experiment/variables.h"

#include <algorithm>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/experiment/input_completion.h"
#include "chaos/experiment/masked_file.h"
#include "chaos/experiment/short_form.h"
#include "chaos/experiment/yaml_input.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/strings.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {
namespace {

constexpr std::string_view kOpen = "\"${";
constexpr std::string_view kNameLetters = "abcdefghijklmnopqrstuvwxyz0123456789_";
constexpr std::string_view kValueLetters =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-+";

std::string names_of(const Variables& known) {
  std::string out;
  for (const auto& [name, value] : known) out += (out.empty() ? "" : ", ") + name;
  return out.empty() ? "it defines none" : "it defines " + out;
}

std::string text_of(const json& value) {
  return value.is_string() ? value.get<std::string>() : value.dump();
}

// The `configuration` of the file.
Result<Variables> read_configuration(const json& document, const LineMap& lines,
                                     const std::string& name) {
  Variables out;
  const auto found = document.find("configuration");
  if (found == document.end()) return out;
  if (!found->is_object())
    return error_at(name, lines.at("/configuration"),
                    "configuration must be a map: `{name: value, ...}`");
  for (const auto& [key, value] : found->items()) {
    if (const std::string defect = variable_defect(key, value); !defect.empty())
      return error_at(name, lines.at((json::json_pointer("/configuration") / key).to_string()),
                      defect);
    out.emplace(key, text_of(value));
  }
  return out;
}

// One file's variables while its lines are filled.
struct Filling {
  Variables values, unused;
  std::set<std::string> quoted;  // texts that would change without their quotes, such as "007"
  bool inside_texts = false;     // also fill ${name} that is not alone between double quotes
  std::optional<std::string> unknown;
};

bool changes_without_quotes(const std::string& value) {
  json plain;
  return !parse_yaml(value, "", plain) || plain.is_null() || text_of(plain) != value;
}

std::string with_uses_replaced(const std::string& line, Filling& filling) {
  const std::size_t first = line.find_first_not_of(" \t");
  const bool comment = first != std::string::npos && line[first] == '#';
  std::string out;
  std::size_t done = 0;
  for (std::size_t open = 0; (open = line.find("${", open)) != std::string::npos; ++open) {
    const std::size_t close = line.find('}', open);
    if (close == std::string::npos) break;
    const std::string used = line.substr(open + 2, close - open - 2);
    const bool alone = open > done && line[open - 1] == '"' && line[close + 1] == '"';
    const auto value = filling.values.find(used);
    if (value == filling.values.end()) {
      if (alone && !comment && consists_of(used, kNameLetters)) filling.unknown = used;
      continue;
    }
    if (!alone && !filling.inside_texts) continue;
    if (!comment) filling.unused.erase(used);
    // An escaped quote belongs to a longer text.
    const bool escaped = open > 1 && line[open - 2] == '\\';
    const std::size_t quotes = alone && !escaped && !filling.quoted.contains(used) ? 1 : 0;
    out += line.substr(done, open - quotes - done) + value->second;
    done = close + 1 + quotes;
  }
  return out + line.substr(done);
}

// Where the value of a variable begins and ends. Other keys may have its name, in JSON even on its
// line, so the parser confirms the place.
std::optional<std::pair<std::size_t, std::size_t>> place_of_value(const std::string& text,
                                                                  const std::string& key,
                                                                  int line) {
  const json::json_pointer pointer("/configuration/" + key);
  // Each try parses the whole text, so only the key's line is searched.
  std::size_t at = 0;
  for (int number = 1; number < line; ++number) at = text.find('\n', at) + 1;
  const std::size_t line_end = std::min(text.find('\n', at), text.size());
  for (at = std::max(at, text.find("configuration")); (at = text.find(key, at)) < line_end; ++at) {
    if (at > 0 && kNameLetters.find(text[at - 1]) != std::string_view::npos) continue;
    const std::size_t colon = text.find_first_not_of("\"' \t", at + key.size());
    if (colon >= line_end || text[colon] != ':') continue;
    const std::size_t begin = text.find_first_not_of(" \t", colon + 1);
    const std::size_t end = std::min(text.find_first_of(" \t,}#\r", begin), line_end);
    if (begin >= end) continue;
    json marked;  // no variable can have the value ?
    if (parse_yaml(text.substr(0, begin) + "\"?\"" + text.substr(end), "", marked) &&
        marked.contains(pointer) && marked.at(pointer) == json("?"))
      return std::pair(begin, end);
  }
  return std::nullopt;
}

// The text with the values of `--var` in its `configuration`.
Result<std::string> with_overrides(std::string text, const std::string& name, const LineMap& lines,
                                   const Variables& variables, const Filling& filling) {
  // From the last place to the first, so that no replacement moves another.
  std::map<std::pair<std::size_t, std::size_t>, std::string, std::greater<>> values;
  for (const auto& [key, value] : variables) {
    const int line = lines.at("/configuration/" + key);
    const auto place = place_of_value(text, key, line);
    if (!place)
      return error_at(name, line, "configuration/" + key + ": write name and value on one line");
    values.emplace(*place, filling.quoted.contains(key) ? '"' + value + '"' : value);
  }
  for (const auto& [place, value] : values)
    text.replace(place.first, place.second - place.first, value);
  return text;
}

}  // namespace

std::string variable_defect(const std::string& key, const json& value) {
  // The Chaos Toolkit's ways to take a value from elsewhere: {type: env, key: NAME}.
  if (value.is_object() && value.contains("type"))
    return "configuration/" + key + ": {type: " + text_of(value.at("type")) +
           "} is not supported: write the value itself, and override it with `--var " + key +
           "=VALUE`, as in --var " + key + "=\"$NAME\"";
  if (consists_of(key, kNameLetters) && consists_of(text_of(value), kValueLetters)) return "";
  return "configuration/" + key +
         ": a variable needs a name of a-z, 0-9 and _, and a number or a word as its value";
}

Result<Variables> parse_variables(const std::vector<std::string>& given) {
  Variables out;
  for (const std::string& one : given) {
    const std::size_t equals = one.find('=');
    const std::string key = one.substr(0, equals);
    if (equals == std::string::npos || !consists_of(key, kNameLetters))
      return Error{ErrorKind::Usage, "--var: write NAME=VALUE, such as duration_s=600"};
    const std::string value = one.substr(equals + 1);
    if (!consists_of(value, kValueLetters))
      return Error{ErrorKind::Usage, "--var " + key + ": the value must be a number or a word"};
    if (!out.emplace(key, value).second)
      return Error{ErrorKind::Usage, "--var: '" + key + "' is given twice"};
  }
  return out;
}

namespace {

Result<std::string> filled_text(const std::string& text, const std::string& name,
                                const Variables& variables, bool inside_texts) {
  if (variables.empty() && text.find(inside_texts ? "${" : kOpen) == std::string::npos) return text;
  json document;
  const Result<LineMap> lines = parse_yaml(text, name, document);
  if (!lines) return lines.error();
  Result<Variables> values = read_configuration(document, *lines, name);
  if (!values) return values.error();
  for (const auto& [key, value] : variables) {
    const auto known = values->find(key);
    if (known == values->end())
      return Error{ErrorKind::Usage, name + ": no variable '" + key + "' in its configuration; " +
                                         names_of(*values)};
    known->second = value;
  }

  Filling filling{*values, variables, {}, inside_texts, std::nullopt};
  for (const auto& [key, value] : *values) {
    if (document.at("configuration").at(key).is_string() && changes_without_quotes(value))
      filling.quoted.insert(key);
  }
  const Result<std::string> given = with_overrides(text, name, *lines, variables, filling);
  if (!given) return given;
  std::string out;
  int number = 0;
  for (std::size_t begin = 0; begin < given->size();) {
    const std::size_t end = std::min(given->find('\n', begin), given->size());
    ++number;
    out += with_uses_replaced(given->substr(begin, end - begin), filling);
    if (filling.unknown)
      return error_at(name, number,
                      "'" + *filling.unknown + "' is not a variable of the file's configuration; " +
                          names_of(*values));
    if (end < given->size()) out += '\n';
    begin = end + 1;
  }
  if (!filling.unused.empty())
    return Error{ErrorKind::Usage, name + ": nothing in the file uses the variable '" +
                                       filling.unused.begin()->first + "'"};
  return out;
}

// The name in the first ${NAME} or ${NAME:-default}; empty when there is none.
std::string variable_in(const std::string& text) {
  constexpr std::string_view kLetters = kValueLetters.substr(0, 52);
  for (std::size_t open = 0; (open = text.find("${", open)) != std::string::npos; ++open) {
    const std::size_t begin = text.find_first_not_of(' ', open + 2);
    if (text.find('}', open) == std::string::npos) break;
    if (text[begin] == '_' || kLetters.find(text[begin]) != std::string_view::npos)
      return text.substr(begin, text.find_first_not_of(kValueLetters, begin) - begin);
  }
  return "";
}

// A flag after which a shell or another interpreter takes a script: -c, -ec, -e, --eval.
bool introduces_script(const json& word) {
  const std::string flag = text_of(word);
  return flag == "--eval" || (flag.size() > 1 && flag.size() <= 5 && flag[0] == '-' &&
                              flag[1] != '-' && (flag.ends_with('c') || flag.ends_with('e')));
}

Status refuse_unfilled(const json& node, const json::json_pointer& at, const LineMap& lines,
                       const std::string& name) {
  if (node.is_string()) {
    const std::string used = variable_in(node.get<std::string>());
    if (used.empty()) return {};
    return error_at(name, line_of_pointer(lines, at.to_string()),
                    "${" + used +
                        "} is not defined and would be sent literally: define it under "
                        "`configuration`. To read the environment, use {env: NAME} in a header, or "
                        "a command that starts a shell ([sh, -c, ...])");
  }
  if (!node.is_structured()) return {};
  const bool command = node.is_array() && (at.back() == "command" || at.back() == "start");
  for (const auto& [key, inner] : node.items()) {
    if (command && introduces_script(inner)) break;  // the interpreter fills what follows
    if (Status found = refuse_unfilled(inner, at / key, lines, name); !found) return found;
  }
  return {};
}

}  // namespace

Result<std::string> write_out_variables(const std::string& text, const std::string& name,
                                        const Variables& variables) {
  return filled_text(text, name, variables, false);
}

Result<std::vector<Variables>> variables_by_file(const std::vector<std::string>& paths,
                                                 const Variables& variables) {
  std::vector<Variables> out(paths.size());
  Variables undefined = variables;
  for (std::size_t i = 0; i < paths.size() && !variables.empty(); ++i) {
    const Result<std::string> text = read_input_file(paths[i]);
    const Result<YamlDocument> file = text ? parse_yaml_input(*text, paths[i]) : text.error();
    if (!file) return file.error();
    for (const auto& [key, value] : variables) {
      if (!file->lines.contains("/configuration/" + key)) continue;
      out[i].emplace(key, value);
      undefined.erase(key);
    }
  }
  if (undefined.empty()) return out;
  return Error{ErrorKind::Usage, "--var: no file has '" + undefined.begin()->first +
                                     "' in its configuration"};
}

Result<YamlDocument> input_document(const std::string& written, const std::string& name,
                                    const Variables& variables) {
  const Result<std::string> text = filled_text(written, name, variables, true);
  return text ? parse_yaml_input(*text, name) : text.error();
}

Status refuse_unfilled_variables(const YamlDocument& document, const std::string& name) {
  for (const auto& [key, value] : document.tree.items()) {
    if (key == "title" || key == "description" || key == "tags") continue;
    Status filled = refuse_unfilled(value, json::json_pointer() / key, document.lines, name);
    if (!filled) return filled;
  }
  return {};
}

Result<Experiment> parse_short_form(const YamlDocument& written, const std::string& name) {
  if (const Status filled = refuse_unfilled_variables(written, name); !filled)
    return filled.error();
  const Result<YamlDocument> expanded = long_form(written, name);
  if (!expanded) return expanded.error();
  const std::string text = yaml_document(expanded->tree);
  // The run is judged from this text.
  if (json stored; !parse_yaml(text, name, stored) || stored != expanded->tree)
    return error_at(name, 1,
                    "its long form cannot be stored: it is larger than 1 MiB, or a text has a "
                    "control character");
  return completed(read_experiment(*expanded, text, name));
}

Result<Experiment> parse_experiment_input(const std::string& written, const std::string& name,
                                          const Variables& variables) {
  const Result<std::string> text = filled_text(written, name, variables, true);
  if (!text) return text.error();
  const Result<YamlDocument> document = parse_yaml_input(*text, name);
  if (!document) return document.error();
  if (is_short_form(document->tree)) return parse_short_form(*document, name);
  if (document->tree.contains("extensions")) {  // else the schema reports it
    const Status filled = refuse_unfilled(document->tree.at("extensions"),
                                          json::json_pointer("/extensions"), document->lines, name);
    if (!filled) return filled.error();
  }
  return completed(parse_experiment(*text, name));
}

Result<Experiment> load_experiment_input(const std::string& path, const Variables& variables) {
  const Result<std::string> text = read_experiment_file(path);
  if (!text) return text.error();
  return parse_experiment_input(*text, path, variables);
}

}  // namespace roulette::chaos::experiment
