// Which views a bundle has, and the one that is only a table: see views.h.
#include "chaos/evidence/views.h"

#include "chaos/base/text/csv_text.h"

namespace roulette::chaos::evidence {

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
