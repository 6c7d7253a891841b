// Schema validation by valijson: see schema.h.
#include "chaos/experiment/schema.h"

#include <algorithm>

#include <valijson/adapters/nlohmann_json_adapter.hpp>
#include <valijson/schema.hpp>
#include <valijson/schema_parser.hpp>
#include <valijson/validation_results.hpp>
#include <valijson/validator.hpp>

#include "chaos/base/text/nearest.h"
#include "chaos/base/text/words.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/variables.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/base/assert.h"
#include "common/base/strings.h"
#include "common/json/library.h"

namespace roulette::chaos::experiment {
namespace {

// valijson's path elements are "<root>", "[name]" and "[3]".
std::string to_pointer(const std::vector<std::string>& context) {
  std::string pointer;
  for (const std::string& element : context) {
    if (element.size() < 2 || element.front() != '[') continue;
    pointer += "/" + element.substr(1, element.size() - 2);
  }
  return pointer;
}

// "... constraints: 'foo'" or "... property 'foo'": the quoted name at the end of a description.
std::optional<std::string> last_quoted(const std::string& text) {
  const auto end = text.rfind('\'');
  if (end == std::string::npos || end == 0) return std::nullopt;
  const auto begin = text.rfind('\'', end - 1);
  if (begin == std::string::npos) return std::nullopt;
  return text.substr(begin + 1, end - begin - 1);
}

// What the schema says about a place of the document, through its references.
const json* schema_of(const json& schema, const json::json_pointer& place) {
  std::vector<std::string> keys;
  for (json::json_pointer at = place; !at.empty(); at.pop_back()) keys.push_back(at.back());
  const json* node = &schema;
  while (true) {
    if (node->contains("$ref"))
      node = &schema.at(json::json_pointer(node->at("$ref").get<std::string>().substr(1)));
    if (keys.empty()) return node;
    if (node->contains("patternProperties")) {  // parts and taps, under names of the user's
      node = &node->at("patternProperties").front();
      keys.pop_back();
      continue;
    }
    const bool list = node->contains("items");
    if (!list && !(node->contains("properties") && node->at("properties").contains(keys.back())))
      return nullptr;
    node = list ? &node->at("items") : &node->at("properties").at(keys.back());
    keys.pop_back();
  }
}

// "integer from 1 to 86400", "one of [..]"; empty where the schema says neither.
std::string what_is_wanted(const json& schema, const json::json_pointer& place) {
  const json* node = schema_of(schema, place);
  if (node == nullptr) return "";
  if (node->contains("enum")) return "one of " + node->at("enum").dump();
  if (!node->contains("type")) return "";
  const json& type = node->at("type");
  if (type.is_array() && node->contains("maxLength"))
    return "one of " + type.dump() + "; a string goes in quotes, and has at most " +
           node->at("maxLength").dump() + " characters";
  if (type.is_array()) return "one of " + type.dump();
  std::string text = type.get<std::string>();
  if (node->contains("minimum")) text += " from " + node->at("minimum").dump();
  if (node->contains("maximum")) text += " to " + node->at("maximum").dump();
  return text;
}

// ---- what was likely meant ----

// The one of `known` that a person who wrote `word` meant; empty when none is near.
std::string nearest(const std::string& word, const std::vector<std::string>& known) {
  const std::string written = folded_name(word);
  std::string best;
  std::size_t least = 1 + std::min<std::size_t>(2, written.size() / 3);
  for (const std::string& one : known) {
    const std::string name = folded_name(one);
    // Without its unit or beginning: duration for duration_s, KILL for SIGKILL.
    const bool part = written.size() > 2 && (name.starts_with(written) || name.ends_with(written));
    const std::size_t slips = part && least > 1 ? 1 : edits_between(written, name);
    if (slips >= least) continue;
    least = slips;
    best = one;
  }
  return best;
}

const json& resolved(const json& schema, const json& node) {
  if (!node.contains("$ref")) return node;
  return schema.at(json::json_pointer(node.at("$ref").get<std::string>().substr(1)));
}

// Every place that has such a key, as the keys that lead there; lists are passed through.
using Path = std::vector<std::string>;
void places_of(const json& schema, const json& from, const std::string& key, Path& at,
               std::vector<Path>& out) {
  const json& node = resolved(schema, from);
  if (node.contains("items")) return places_of(schema, node.at("items"), key, at, out);
  if (!node.contains("properties")) return;
  for (const auto& [name, inner] : node.at("properties").items()) {
    if (name == key) out.push_back(at);
    at.push_back(name);
    places_of(schema, inner, key, at, out);
    at.pop_back();
  }
}

Path keys_of(const std::string& pointer) {
  Path out;
  for (json::json_pointer at(pointer); !at.empty(); at.pop_back()) {
    const std::string& key = at.back();
    if (key.find_first_not_of("0123456789") != std::string::npos) out.insert(out.begin(), key);
  }
  return out;
}

// The places nearest to `here` that have the key.
std::string where_it_belongs(const json& schema, const Path& here, const std::string& key) {
  std::vector<Path> places;
  Path at;
  places_of(schema, schema, key, at, places);
  std::size_t most = 0;
  std::vector<std::string> names;
  for (const Path& place : places) {
    const auto apart = std::mismatch(here.begin(), here.end(), place.begin(), place.end()).first;
    const auto shared = static_cast<std::size_t>(apart - here.begin());
    if (shared < most || (shared == 0 && !here.empty())) continue;  // in another part of the file
    if (shared > most) names.clear();
    most = shared;
    const std::string name = place.empty() ? "the top level of the file" : "`" + place.back() + "`";
    if (std::find(names.begin(), names.end(), name) == names.end()) names.push_back(name);
  }
  if (names.size() > 3) return "";
  return joined(names, " or ");
}

std::string unknown_key(const json& schema, const std::string& pointer, const std::string& key) {
  const std::string what = "unknown key '" + key + "'";
  // {rate_per_s: 1,000} is a rate of 1 and a key.
  if (!key.empty() && key.find_first_not_of("0123456789") == std::string::npos)
    return what + ": a comma ends a value here; write numbers without one, 0.5 and 1000";
  const json* node = schema_of(schema, json::json_pointer(pointer));
  if (node != nullptr && node->contains("patternProperties"))
    return "'" + key + "' is not a valid name: use at most 40 lower-case letters, digits and " +
           "hyphens, and begin with a letter";
  std::vector<std::string> known;
  if (node != nullptr && node->contains("properties")) {
    for (const auto& [name, inner] : node->at("properties").items()) {
      if (!inner.contains("deprecated")) known.push_back(name);
    }
  }
  if (const std::string belongs = where_it_belongs(schema, keys_of(pointer), key); !belongs.empty())
    return what + " here: it belongs in " + belongs;
  if (const std::string meant = nearest(key, known); !meant.empty())
    return what + ": did you mean '" + meant + "'?";
  return known.empty() ? what : what + "; valid keys here: " + joined(known, ", ");
}

// What to write for a value that is of no use as it stands; empty when nothing is known.
std::string remedy(const json* wanted, const json& value) {
  if (wanted == nullptr) return "";
  if (!value.is_string())
    return !value.is_null() && wanted->value("type", json()) == "string" ? "put it in quotes" : "";
  const std::string text = value.get<std::string>();
  if (const std::string odd = odd_character(text); !odd.empty()) return "it contains " + odd;
  if (wanted->contains("enum")) {
    std::vector<std::string> known;
    for (const json& one : wanted->at("enum")) {
      if (one.is_string()) known.push_back(one.get<std::string>());
    }
    const std::string meant = nearest(text, known);
    return meant.empty() ? "" : "did you mean '" + meant + "'?";
  }
  const std::string type = wanted->contains("type") && wanted->at("type").is_string()
                               ? wanted->at("type").get<std::string>()
                               : "";
  if (type == "boolean") return "write true or false";
  if (type != "integer" && type != "number") return "";
  std::string digits = text;
  std::erase_if(digits, [](char c) { return c == '_' || c == ' ' || c == '\''; });
  const bool plain_number =
      !digits.empty() && digits.find_first_not_of("0123456789") == std::string::npos;
  if (!plain_number) return "use digits only";
  return digits.size() > 18 ? "" : "write " + digits + ", without quotes or separators";
}

// Headers, bodies and commands hold secrets, and so does a text with a user, a query or settings.
bool may_be_secret(const std::string& pointer, const json& value) {
  for (const std::string& key : keys_of(pointer)) {
    for (const char* holder : {"headers", "body", "command", "start", "cookie"}) {
      if (key == holder) return true;
    }
  }
  return value.is_string() && value.get<std::string>().find_first_of("@?=") != std::string::npos;
}

// "'title'", or "item 2 of 'command'".
std::string place_in_words(const json& document, const json::json_pointer& place) {
  if (place.empty()) return "the file";
  json::json_pointer list = place;
  list.pop_back();
  if (list.empty() || !document.contains(place) || !document.at(list).is_array())
    return "'" + place.back() + "'";
  return "item " + std::to_string(std::stoul(place.back()) + 1) + " of '" + list.back() + "'";
}

// "${port}" alone loses its quotes, so it is a number if the variable is one.
std::string variable_remedy(const json& document, const json* wanted, const json& value) {
  if (wanted == nullptr || wanted->value("type", json()) != "string" || value.is_string() ||
      !document.contains("configuration") || !document.at("configuration").is_object())
    return "";
  for (const auto& [name, defined] : document.at("configuration").items()) {
    if (defined == value) return " (for ${" + name + "}, quote its value in `configuration`)";
  }
  return "";
}

SchemaViolation in_plain_words(const std::string& pointer, const std::string& description,
                               const json& schema, const json& document) {
  const bool unknown = description.find("could not be validated using") != std::string::npos;
  const auto name = last_quoted(description);
  if (unknown && name) return {pointer + "/" + *name, unknown_key(schema, pointer, *name)};
  if (description.find("Missing required property") != std::string::npos && name) {
    return {pointer, "missing key '" + *name + "'"};
  }
  const json::json_pointer place(pointer);
  if (pointer.starts_with("/configuration/") && document.contains(place)) {
    const std::string defect = variable_defect(place.back(), document.at(place));
    if (!defect.empty()) return {pointer, defect};
  }
  const std::string wanted = what_is_wanted(schema, place);
  const std::string name_of_place = place_in_words(document, place);
  if (document.contains(place) && document.at(place).is_primitive()) {
    const json* node = schema_of(schema, place);
    std::string write = remedy(node, document.at(place));
    if (!write.empty()) write += variable_remedy(document, node, document.at(place));
    const std::string value = may_be_secret(pointer, document.at(place))
                                  ? "this value (not shown, it may hold a secret)"
                                  : document.at(place).dump();
    return {pointer, name_of_place + " cannot be " + value + ": " +
                         (wanted.empty() ? description : "expected " + wanted) +
                         (write.empty() ? "" : "; " + write)};
  }
  if (pointer.ends_with("/trigger")) {
    return {pointer,
            "a trigger is exactly one of: point or round (with occurrence), at_ms, every_ms (with "
            "jitter_ms), roulette"};
  }
  if (description.find("'type' constraint") != std::string::npos && !wanted.empty())
    return {pointer, name_of_place + " has the wrong type: expected " + wanted};
  return {pointer, name_of_place + ": " + description};
}

}  // namespace

std::optional<SchemaViolation> check_experiment_schema(const json& document) {
  return check_against_schema(subject_kind_of(document).schema(), document);
}

std::optional<SchemaViolation> check_against_schema(const json& schema_document,
                                                    const json& document) {
  valijson::Schema schema;
  valijson::SchemaParser parser;
  parser.populateSchema(valijson::adapters::NlohmannJsonAdapter(library_value(schema_document)),
                        schema);
  valijson::Validator validator(valijson::Validator::kStrongTypes);
  valijson::ValidationResults results;
  if (validator.validate(schema, valijson::adapters::NlohmannJsonAdapter(library_value(document)),
                         &results)) {
    return std::nullopt;
  }
  // An outer object's failure only repeats the inner one's: the deepest place says what is wrong.
  valijson::ValidationResults::Error error;
  std::optional<SchemaViolation> deepest;
  std::size_t depth = 0;
  while (results.popError(error)) {
    if (deepest && error.context.size() <= depth) continue;
    depth = error.context.size();
    deepest =
        in_plain_words(to_pointer(error.context), error.description, schema_document, document);
  }
  ROULETTE_ASSERT(deepest.has_value());
  return deepest;
}

}  // namespace roulette::chaos::experiment
