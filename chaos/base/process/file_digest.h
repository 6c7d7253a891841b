// The SHA-256 of a program's file. Replicas share one, and every run asks for it twice.
//
// Invariant: a file is read once for as long as its ctime stays the same. Every change moves that,
// and no program can set it. Blocks; any thread.
#pragma once

#include <string>

#include <sys/stat.h>

#include "common/base/result.h"
#include "common/json/json.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base {

// "sha256:HEX" of a regular file that was just opened. `facts` are from fstat(2).
[[nodiscard]] Result<std::string> remembered_digest(const runtime::Descriptor& file,
                                                    const struct stat& facts);

// For a fork of this process to pass on what it has read, so that later forks need not read it.
[[nodiscard]] json remembered_digests();
void learn_digests(const json& digests);

}  // namespace roulette::chaos::inline base
