// An experiment file that is about to be run, as opposed to the copy in a finished run.
//
// Invariant: every ${name} of the file's configuration is filled in, also inside a longer text, and
// no other ${...} is left where it would be sent as it is. Implemented in variables.cpp.
#pragma once

#include <string>
#include <vector>

#include "chaos/experiment/experiment.h"

namespace roulette::chaos::experiment {

// With its variables filled in, in whichever form it has.
[[nodiscard]] Result<YamlDocument> input_document(const std::string& written,
                                                  const std::string& name,
                                                  const Variables& variables);
// Usage if a "${NAME}" is left that would be sent literally.
[[nodiscard]] Status refuse_unfilled_variables(const YamlDocument& document,
                                               const std::string& name);

// Of a document in the short form (short_form.h) whose variables are filled in.
[[nodiscard]] Result<Experiment> parse_short_form(const YamlDocument& written,
                                                  const std::string& name);

// For each file, those of `variables` that its `configuration` defines. One that no file defines
// is an error.
[[nodiscard]] Result<std::vector<Variables>> variables_by_file(
    const std::vector<std::string>& paths, const Variables& variables);

// These two read both forms.
[[nodiscard]] Result<Experiment> parse_experiment_input(const std::string& written,
                                                        const std::string& name,
                                                        const Variables& variables = {});
[[nodiscard]] Result<Experiment> load_experiment_input(const std::string& path,
                                                       const Variables& variables = {});

}  // namespace roulette::chaos::experiment
