// A namespace or a Helm release as a stack that describes itself (docs/guides/kubernetes.md).
//
// Invariant: it only lists workloads, Services and pods. It starts and changes nothing.
#pragma once

#include <memory>

#include "chaos/experiment/stack_kind.h"
#include "common/json/json.h"

namespace roulette::chaos::targets::kubernetes {

// See StackKind::make.
[[nodiscard]] std::shared_ptr<experiment::Stack> namespace_stack(const json& value);

}  // namespace roulette::chaos::targets::kubernetes
