// The faults in another chaos tool's file as the draft of an experiment (docs/IMPORTING.md).
//
// Invariant: there is no draft while a field is refused, unless `partly` is set. Every remark is
// written to `remarks` and also kept as a comment in the draft.
#pragma once

#include <ostream>
#include <string>

#include "chaos/discover/system_draft.h"
#include "common/base/result.h"

namespace roulette::chaos {

[[nodiscard]] Result<SystemDraft> import_draft(const std::string& file, bool partly,
                                               std::ostream& remarks);

}  // namespace roulette::chaos
