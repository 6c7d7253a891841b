// The short form of an experiment file: the keys of `system` and of the extension stand at the top
// level, and some have defaults (docs/reference/experiment-file.md).
//
// Invariant: only input is read in this form. Experiment::text, and so every run folder, plan and
// bundle, has the long form with these defaults written out, so a later release may change them.
#pragma once

#include <string>

#include "chaos/experiment/yaml_input.h"
#include "common/base/result.h"
#include "common/json/json.h"

namespace roulette::chaos::experiment {

// It has no `extensions`, and a key that describes a system.
[[nodiscard]] bool is_short_form(const json& document);

// Checks a short document against its schema. The result's `lines` are those of `written`, so an
// error in it names the line that the user wrote. Errors are as error_at() makes them.
[[nodiscard]] Result<YamlDocument> long_form(const YamlDocument& written, const std::string& name);

// system_schema(), which also accepts the short form.
[[nodiscard]] json schema_of_both_forms();

}  // namespace roulette::chaos::experiment
