// See input_completion.h.
#include "chaos/experiment/input_completion.h"

#include "chaos/experiment/document_text.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/yaml_input.h"
#include "chaos/experiment/yaml_tree.h"

namespace roulette::chaos::experiment {

Result<Experiment> completed(Result<Experiment> written) {
  if (!written || !written->system) return written;
  YamlDocument document;
  if (const auto parsed = parse_yaml(written->text, written->path, document.tree); !parsed)
    return parsed.error();
  document.lines = written->lines;  // of the file that the user wrote
  json& extension = document.tree.at("extensions").at(0);
  for (const auto& [name, completion] : registry().all<InputCompletion>()) {
    const json before = extension;
    completion->complete(*written, extension);
    if (extension == before) continue;
    written = read_experiment(document, yaml_document(document.tree), written->path);
    if (!written) break;
  }
  return written;
}

}  // namespace roulette::chaos::experiment
