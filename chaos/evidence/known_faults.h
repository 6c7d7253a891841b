// Whether this program has the kinds of fault that a bundle's experiment file names. It cannot
// check the proof of any other, so it says neither that such a bundle is authentic nor that it is
// not.
//
// Each function returns Preflight, with the kind's name, if it lacks one. A text that is not an
// experiment file has no such defect.
#pragma once

#include <string>

#include "common/base/result.h"

namespace roulette::chaos::evidence {

[[nodiscard]] Status check_fault_is_known(const std::string& name);
// Those under `faults`.
[[nodiscard]] Status check_faults_are_known(const std::string& file_text);
// Those under `explore`, too.
[[nodiscard]] Status check_explored_kinds_are_known(const std::string& file_text);

}  // namespace roulette::chaos::evidence
