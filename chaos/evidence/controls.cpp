// See controls.h.
#include "chaos/evidence/controls.h"

#include <algorithm>
#include <array>

#include "chaos/evidence/control_claims.h"
#include "chaos/evidence/controls_text.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {
namespace {

using Json = ordered_json;

const Json& catalogue() {
  static const Json parsed = Json::parse(kControlsText);
  return parsed;
}

Control control_of(const Json& entry) {
  const Json& claims = entry.at("evidence");
  const auto needs = [&claims](const char* id) {
    return std::count(claims.begin(), claims.end(), id) > 0;
  };
  return {entry.at("framework"), entry.at("reference"),      entry.at("subject"),
          entry.at("source"),    entry.at("source_version"), entry.at("certainty"),
          entry.at("limits"),    needs("recovery"),          needs("test")};
}

}  // namespace

std::vector<Control> all_controls() {
  std::vector<Control> out;
  for (const Json& entry : catalogue().at("entries")) out.push_back(control_of(entry));
  return out;
}

const char* control_status_name(ControlStatus status) {
  constexpr std::array kNames{"supported", "contradicted", "not-shown"};
  return kNames.at(static_cast<std::size_t>(status));
}

ControlStatus ControlStatement::status() const {
  if (!against.empty()) return ControlStatus::Contradicted;
  return evidence.empty() ? ControlStatus::NotShown : ControlStatus::Supported;
}

std::vector<ControlStatement> control_statements(const judge::Verdict& verdict,
                                                 const judge::RunRecords& records) {
  std::vector<ControlStatement> out;
  for (const Json& entry : catalogue().at("entries")) {
    ControlStatement statement{control_of(entry)};
    for (const Json& claim : entry.at("evidence"))
      add_claim(claim.get<std::string>(), verdict, records, statement);
    if (statement.status() != ControlStatus::NotShown || !statement.not_shown.empty())
      out.push_back(std::move(statement));
  }
  return out;
}

std::string control_mapping_json(const judge::Verdict& verdict, const judge::RunRecords& records) {
  Json out = catalogue();
  out["entries"].clear();
  for (const ControlStatement& one : control_statements(verdict, records))
    out["entries"].push_back({{"framework", one.control.framework},
                              {"reference", one.control.reference},
                              {"subject", one.control.subject},
                              {"source", one.control.source},
                              {"source_version", one.control.source_version},
                              {"certainty", one.control.certainty},
                              {"status", control_status_name(one.status())},
                              {"evidence", one.evidence},
                              {"against", one.against},
                              {"not_shown", one.not_shown},
                              {"limits", one.control.limits}});
  return json_line(out);
}

}  // namespace roulette::chaos::evidence
