// See input_completion.h.
#include "chaos/experiment/input_completion.h"

#include <map>
#include <string>

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/yaml_input.h"
#include "chaos/experiment/yaml_tree.h"

namespace roulette::chaos::experiment {
namespace {

// The lines of a file whose rules were `before`, for the rules `after`. A completion keeps their
// order, so a new or changed rule gets the lines of the next rule that has not been seen unchanged.
LineMap with_moved_rules(const LineMap& lines, const json& before, const json& after) {
  const std::string faults = "/extensions/0/faults/";
  LineMap out = lines;
  std::erase_if(out, [&](const auto& entry) { return entry.first.starts_with(faults); });
  std::size_t next = 0;
  for (std::size_t i = 0; i < after.size(); ++i) {
    std::size_t same = next;
    while (same < before.size() && before.at(same) != after.at(i)) ++same;
    const std::string from = faults + std::to_string(same < before.size() ? same : next);
    if (same < before.size()) next = same + 1;
    for (const auto& [pointer, line] : lines) {
      if (pointer == from || pointer.starts_with(from + "/"))
        out[faults + std::to_string(i) + pointer.substr(from.size())] = line;
    }
  }
  return out;
}

}  // namespace

void count_closing_rule(json& extension) {
  const std::size_t closing = extension.value("sequence", json::object()).value("closing", 0U);
  if (closing > 0) extension.at("sequence")["closing"] = closing + 1;
}

Result<Experiment> completed(Result<Experiment> written) {
  if (!written || !written->system) return written;
  if (written->sequence && written->sequence->survey)
    return error_at(written->path, line_of_pointer(written->lines, "/extensions/0/sequence/survey"),
                    "`sequence.survey` is no longer supported: remove the key");
  YamlDocument document;
  if (const auto parsed = parse_yaml(written->text, written->path, document.tree); !parsed)
    return parsed.error();
  document.lines = written->lines;  // of the file that the user wrote
  json& extension = document.tree.at("extensions").at(0);
  for (const auto& [name, completion] : registry().all<InputCompletion>()) {
    const json before = extension;
    completion->complete(*written, extension);
    if (extension == before) continue;
    document.lines = with_moved_rules(document.lines, before.value("faults", json::array()),
                                      extension.value("faults", json::array()));
    written = read_experiment(document, yaml_document(document.tree), written->path);
    if (!written) break;
  }
  return written;
}

}  // namespace roulette::chaos::experiment
