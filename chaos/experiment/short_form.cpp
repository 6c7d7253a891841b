// See short_form.h.
#include "chaos/experiment/short_form.h"

#include <cstdint>

#include "chaos/experiment/registry.h"
#include "chaos/experiment/schema.h"
#include "chaos/experiment/workload_kind.h"

namespace roulette::chaos::experiment {
namespace {

constexpr std::uint32_t kShortFormDurationS = 30;
constexpr std::uint32_t kShortFormSettled = 5;

// The keys of "system", or of the extension, which is "roulette".
const json& keys_in(const json& schema, const char* definition) {
  return schema.at("definitions").at(definition).at("properties");
}

// Without `definitions`.
json short_form_root(const json& schema) {
  json keys = schema.at("properties");
  keys.update(keys_in(schema, "roulette"));
  keys.update(keys_in(schema, "system"));
  for (const char* wrapper : {"extensions", "method", "rollbacks", "name", "version", "system"})
    keys.erase(wrapper);
  keys.at("workload").erase("required");
  for (const auto& [name, kind] : registry().all<WorkloadKind>()) {
    for (const std::string& key : kind->short_form.completed_keys) keys.at(key).erase("required");
  }
  json out = schema.at("definitions").at("system");
  out["properties"] = keys;
  return out;
}

// The pointer of the object that has this key in the long form.
std::string long_form_parent(const json& schema, const std::string& key) {
  if (keys_in(schema, "system").contains(key)) return "/extensions/0/system";
  return keys_in(schema, "roulette").contains(key) ? "/extensions/0" : "";
}

void add_short_form_defaults(json& document) {
  json& extension = document.at("extensions").at(0);
  std::string service = "system";
  for (const auto& [key, kind] : registry().all<WorkloadKind>()) {
    if (!extension.at("system").contains(key)) continue;
    service = kind->service;
    extension.emplace("workload", json::parse(kind->short_form.load));
    if (kind->short_form.complete != nullptr) kind->short_form.complete(extension.at("system"));
  }
  document.emplace("title", "The " + service + " under faults");
  document.emplace("description", "The faults make the " + service + " violate no invariant.");
  extension["workload"].emplace("duration_s", kShortFormDurationS);
  extension.emplace("clean_up", true);
  // Above those of the long form: a run that has injected no fault does not pass.
  extension.emplace("floor", json{{"settled", kShortFormSettled}, {"kills", 1U}});
}

// A key with `deprecated` is only read in the files of stored runs.
json without_deprecated_keys(const json& schema) {
  if (!schema.is_object()) return schema;
  json out = json::object();
  for (const auto& [key, inner] : schema.items()) {
    if (!inner.is_object() || !inner.contains("deprecated"))
      out[key] = without_deprecated_keys(inner);
  }
  return out;
}

}  // namespace

bool is_short_form(const json& document) {
  if (!document.is_object() || document.contains("extensions")) return false;
  const json schema = system_schema();
  for (const auto& [key, value] : document.items()) {
    if (key == "system" || keys_in(schema, "system").contains(key)) return true;
  }
  return false;
}

Result<YamlDocument> long_form(const YamlDocument& written, const std::string& name) {
  if (written.tree.contains("system"))
    return error_at(name, line_of_pointer(written.lines, "/system"),
                    "a file without `extensions` has no `system`: write its keys, such as "
                    "`parts`, at the top level");
  const json schema = system_schema();
  json short_schema = short_form_root(schema);
  short_schema["definitions"] = schema.at("definitions");
  if (const auto violation = check_against_schema(short_schema, written.tree))
    return error_at(name, line_of_pointer(written.lines, violation->pointer), violation->what);

  YamlDocument out;
  const json extension{{"name", "quorum-roulette"}, {"version", 1U}, {"system", json::object()}};
  out.tree["extensions"].push_back(extension);
  for (const auto& [key, value] : written.tree.items())
    out.tree[json::json_pointer(long_form_parent(schema, key)) / key] = value;
  for (const auto& [pointer, line] : written.lines) {
    const std::string key = pointer.empty() ? "" : pointer.substr(1, pointer.find('/', 1) - 1);
    out.lines[long_form_parent(schema, key) + pointer] = line;
  }
  add_short_form_defaults(out.tree);
  return out;
}

json schema_of_both_forms() {
  json schema = without_deprecated_keys(system_schema());
  json brief = short_form_root(schema);
  for (const std::string place : {"", "/definitions/roulette", "/definitions/system"}) {
    for (const auto& [key, value] : schema.at(json::json_pointer(place)).at("properties").items()) {
      if (brief.at("properties").value(key, json()) == value)
        brief["properties"][key] = {{"$ref", "#" + place + "/properties/" + key}};
    }
  }
  schema["else"] = brief;
  schema["if"]["required"].push_back("extensions");
  for (const auto& [key, value] : schema.at("properties").items())
    schema["then"]["properties"][key] = json::object();
  for (const char* constraint : {"required", "additionalProperties"}) {
    schema["then"][constraint] = schema.at(constraint);
    schema.erase(constraint);
  }
  return schema;
}

}  // namespace roulette::chaos::experiment
