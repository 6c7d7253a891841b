// The faults in another chaos tool's file as the draft of an experiment (docs/guides/importing.md).
//
// Invariant: there is no draft while a field is refused, unless `partly` is set. Every remark is
// written to `remarks` and also kept as a comment in the draft.
#pragma once

#include <cstdint>
#include <ostream>
#include <string>

#include "chaos/cli/discover/system_draft.h"
#include "common/base/result.h"

namespace roulette::chaos::cli {

// Where the pods of the file are. Without a context, containers of this machine stand for them.
struct ImportCluster {
  std::string context;
  std::string name_space;      // where the file names none
  std::uint32_t replicas = 0;  // the pods that a selector matches; 0: not known

  [[nodiscard]] bool is_given() const { return !context.empty(); }
};

[[nodiscard]] Result<SystemDraft> import_draft(const std::string& file, bool partly,
                                               const ImportCluster& cluster, std::ostream& remarks);

}  // namespace roulette::chaos::cli
