// Writes a JSON document that has an element for each fault, without holding them all in memory.
//
// Invariant: the bytes are those that json_document() gives for the complete document.
#pragma once

#include "chaos/evidence/views.h"
#include "common/base/json_text.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence {

// The elements are appended to the array at the JSON pointer `array`.
template <class Element>
void write_with_faults(json document, const char* array, const Facts& facts,
                       const Element& element_of, const files::Sink& out) {
  if (facts.records.faults.empty()) return out(json_document(document));
  // No text of a user can look like this mark, because a string ends with a quote.
  constexpr std::string_view kMark = "<discarded>\n";
  document.at(json::json_pointer(array)).push_back(json(json::value_t::discarded));
  const std::string text = json_document(document);
  const std::size_t mark = text.find(kMark), line = text.rfind('\n', mark);
  ROULETTE_ASSERT(mark != std::string::npos);
  const std::string new_line = text.substr(line, mark - line);
  std::string piece = text.substr(0, mark);
  for (const judge::FaultRecord& fault : facts.records.faults) {
    std::string element = json_document(element_of(fault));
    element.pop_back();
    for (const char c : element) {
      if (c == '\n')
        piece += new_line;
      else
        piece += c;
    }
    out(piece);
    piece = "," + new_line;
  }
  out(std::string_view(text).substr(mark + kMark.size() - 1));
}

}  // namespace roulette::chaos::evidence
