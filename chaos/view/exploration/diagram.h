// The sequence diagram of an observed operation, for a terminal and for a report.
//
// Invariant: names from the system under test stay text, in both forms.
#pragma once

#include <map>
#include <string>

#include "chaos/explore/observe/observation.h"

namespace roulette::chaos::view {

// Lines of at most 100 columns: the diagram, then the background, rare points and blind spots.
[[nodiscard]] std::string diagram_text(const explore::Observation& observation);

// One <svg> element with the diagram alone, without scripts, styles or links. It is drawn in the
// page's text colour. Empty if there is nothing to draw.
// `marks` has a few words for the steps to point out, by their point.
using DiagramMarks = std::map<std::string, std::string>;
[[nodiscard]] std::string diagram_svg(const explore::Observation& observation,
                                      const DiagramMarks& marks = {});

}  // namespace roulette::chaos::view
