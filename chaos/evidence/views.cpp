// Which views a bundle has, and the one that is only a table: see views.h.
#include "chaos/evidence/views.h"

namespace roulette::chaos::evidence {
namespace {

// RFC 4180: quoted when it must be.
std::string csv_field(std::string_view text) {
  if (text.find_first_of(",\"\r\n") == std::string_view::npos) return std::string(text);
  std::string out = "\"";
  for (const char c : text) out += c == '"' ? "\"\"" : std::string(1, c);
  return out + "\"";
}

}  // namespace

void operations_csv(const Facts& facts, const files::Sink& out) {
  if (!facts.details.requests) return;
  facts.details.requests([&](const std::vector<std::string>& row) {
    std::string line;
    for (std::size_t i = 0; i < row.size(); ++i) line += (i == 0 ? "" : ",") + csv_field(row[i]);
    out(line + "\r\n");
  });
}

std::vector<View> streamed_views() {
  return {{"junit.xml", junit_xml},
          {"operations.csv", operations_csv},
          {"chaos-toolkit/journal.json", chaos_toolkit_journal},
          {"oscal/assessment-plan.json", oscal_plan},
          {"oscal/assessment-results.json", oscal_results}};
}

std::string unproven_text(const judge::FaultRecord& fault) {
  if (!fault.fired) return fault.why_not;
  return fault.defect ? judge::text_of(*fault.defect) : "";
}

}  // namespace roulette::chaos::evidence
