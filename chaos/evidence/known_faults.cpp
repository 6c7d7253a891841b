// See known_faults.h.
#include "chaos/evidence/known_faults.h"

#include "chaos/base/text/secret_text.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/workload_kind.h"
#include "chaos/experiment/yaml_tree.h"
#include "chaos/fault/fault_kind.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

// Empty unless the text is YAML with a list there.
json list_in_file(const std::string& text, const char* pointer) {
  json document;
  const json::json_pointer place(pointer);
  const bool found = experiment::parse_yaml(text, "", document) && document.contains(place);
  return found && document.at(place).is_array() ? document.at(place) : json::array();
}

}  // namespace

Status check_fault_is_known(const std::string& name) {
  if (name.empty() || fault::find_fault(name) != nullptr) return {};
  return Error{ErrorKind::Preflight, "not verified: this roulette does not have the fault `" +
                                         quoted_line(name) +
                                         "`: use the program that made the run"};
}

Status check_faults_are_known(const std::string& file_text) {
  for (const json& rule : list_in_file(file_text, "/extensions/0/faults")) {
    for (const char* key : {"signal", "do"}) {
      if (Status known = check_fault_is_known(string_member(rule, key)); !known) return known;
    }
  }
  return {};
}

Status check_explored_kinds_are_known(const std::string& file_text) {
  const experiment::Registry& registry = experiment::registry();
  for (const char* pointer : {"/extensions/0/explore/also", "/extensions/0/explore/skip"}) {
    for (const json& item : list_in_file(file_text, pointer)) {
      const std::string name = item.is_string() ? item.get<std::string>() : "";
      if (registry.find<experiment::ScopeKind>(name) != nullptr ||
          registry.find<experiment::ProbeKind>(name) != nullptr)
        continue;
      if (Status known = check_fault_is_known(name); !known) return known;
    }
  }
  return check_faults_are_known(file_text);
}

}  // namespace roulette::chaos::evidence
