// The signed links that join a canary's segments (docs/guides/long-runs.md).
//
// Invariant: link N is signed by the folder's key, has the chain id of link 1 and names the SHA-256
// of link N-1. A link is never changed or deleted.
#pragma once

#include <array>
#include <cstdint>
#include <filesystem>
#include <functional>
#include <set>
#include <string>

#include "chaos/base/attestation/dsse.h"

namespace roulette::chaos::evidence::canary {

namespace fs = std::filesystem;

inline constexpr std::array kResults{"pass", "fail", "inconclusive", "error", "interrupted"};
inline constexpr std::size_t kMaxLinkBytes = 64 << 10;
inline constexpr char kPublicKeyFile[] = "operator.pub.pem";

struct SegmentLink {
  std::string chain;  // a random id
  std::uint64_t segment = 0;
  std::string previous;
  std::uint64_t started = 0, ended = 0;  // Unix seconds
  std::uint64_t seed = 0;
  std::string run;
  std::string result, reason;  // one of kResults, and why it is not a pass
  std::uint64_t alarms = 0;
  std::string experiment, bundle;    // SHA-256; `bundle` is empty if there is none
  std::uint64_t pruned_through = 0;  // bundles of passed segments up to here may be deleted
  std::string digest;                // SHA-256 of this link's file; not part of it
};

// A subfolder with one entry for each segment.
struct Numbered {
  const char* folder;
  const char* suffix;
  [[nodiscard]] fs::path path(const fs::path& root, std::uint64_t segment) const;
  // Corrupt if an entry has the suffix and is not named like a segment.
  [[nodiscard]] Result<std::set<std::uint64_t>> list(const fs::path& root) const;
};
inline constexpr Numbered kLinks{"chain", ".dsse.json"}, kBundles{"bundles", ".tar.gz"},
    kRuns{"segments", ".d"}, kOrders{"orders", ".txt"};

[[nodiscard]] Result<std::string> read_text(const fs::path& file, std::size_t max_bytes);
[[nodiscard]] Result<std::string> file_sha256(const fs::path& file);
[[nodiscard]] Result<PublicKey> chain_key(const fs::path& root);

[[nodiscard]] Result<std::string> seal_link(const SegmentLink& link, const OperatorKey& key);
// Corrupt if the file is not a link that `key` signed. Preflight if it cannot be read.
[[nodiscard]] Result<SegmentLink> read_link(const fs::path& file, const PublicKey& key);
// Passes each link to `take`, in order, and returns the last; its `segment` is 0 without any.
// Corrupt at the first link that breaks the invariant.
[[nodiscard]] Result<SegmentLink> read_chain(const fs::path& root, const PublicKey& key,
                                             const std::function<void(const SegmentLink&)>& take);

}  // namespace roulette::chaos::evidence::canary
