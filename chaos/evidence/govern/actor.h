// Who acts, and under which governance folder's rules.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>

#include "common/crypto/ed25519.h"

namespace roulette::chaos::evidence::govern {

inline constexpr char kLogFile[] = "audit.ndjson";  // also in the folder of a run: up to its end

struct Actor {
  std::filesystem::path folder;
  std::shared_ptr<const crypto::Ed25519Key> key;
  std::function<std::int64_t()> now = {};  // Unix seconds; empty: this machine's clock
};
[[nodiscard]] std::int64_t now_of(const Actor& actor);

}  // namespace roulette::chaos::evidence::govern
