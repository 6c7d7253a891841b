// A canary's folder: beginning a segment, appending its link, and retention.
//
// Invariant: a segment's start is durable before anything runs, so a crash cannot hide it. Only the
// files of segments whose signed link says `pass` are ever deleted.
#pragma once

#include <optional>

#include "chaos/evidence/canary/chain.h"
#include "common/runtime/folder_lock.h"

namespace roulette::chaos::evidence::canary {

class CanaryFolder {
 public:
  // Creates and locks the folder, and passes its links to `take`. Refuses a damaged chain.
  [[nodiscard]] static Result<CanaryFolder> open(
      const fs::path& root, OperatorKey key, const std::function<void(const SegmentLink&)>& take);

  // The segment that an earlier process began and did not append.
  [[nodiscard]] Result<std::optional<SegmentLink>> unfinished() const;
  // The next segment, with a fresh seed.
  [[nodiscard]] Result<SegmentLink> begin(const std::string& experiment_digest);
  // Completes the link, writes it, and deletes passed bundles but for the last `keep` segments.
  [[nodiscard]] Status append(SegmentLink& link, std::uint32_t keep);
  [[nodiscard]] Result<std::uint64_t> bytes() const;

 private:
  CanaryFolder(fs::path root, OperatorKey key, runtime::FolderLock lock, SegmentLink last)
      : root_(std::move(root)),
        key_(std::move(key)),
        lock_(std::move(lock)),
        last_(std::move(last)) {}
  [[nodiscard]] fs::path start_file() const;
  [[nodiscard]] Status prune(const Numbered& files, std::uint64_t through) const;

  fs::path root_;
  OperatorKey key_;
  runtime::FolderLock lock_;
  SegmentLink last_;
};

}  // namespace roulette::chaos::evidence::canary
