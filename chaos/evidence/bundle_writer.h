// Writes the sealed files of any bundle as an archive, one piece at a time.
//
// Invariant: it writes nothing that a verifier would refuse for its size, and nothing from a run
// folder that has changed since it was read.
#pragma once

#include <filesystem>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/bundle_files.h"

namespace roulette::chaos::evidence {

struct SealedRun {
  RunFiles files;
  judge::Verdict verdict;
};
// Errors are those of make_bundle().
[[nodiscard]] Result<SealedRun> seal_run(const std::string& run_dir, const OperatorKey& key,
                                         const Packing& packing);

// `with_links`: a record that equals the one before it becomes a hard link.
[[nodiscard]] Status stream_archive(const RunFiles& files, bool with_links, const files::Sink& out);

// Replaces `file` only by a complete bundle. `accept` gets the draft, and can still refuse it.
[[nodiscard]] Status save_archive(
    const RunFiles& files, const std::filesystem::path& file, bool compress,
    const std::function<Status(const std::filesystem::path&)>& accept = {});

// "bundles/00001.tar" for index 0.
[[nodiscard]] std::string run_bundle_name(std::size_t index);
// Adds the bundles of these runs, by their index, and the seal to `files`, and saves them likewise.
[[nodiscard]] Status save_with_runs(RunFiles files,
                                    const std::map<std::size_t, std::filesystem::path>& run_folders,
                                    const TestResults& results, const std::filesystem::path& file,
                                    const OperatorKey& key, const Packing& packing,
                                    const std::function<Status(const UnpackedRecords&)>& accept);

}  // namespace roulette::chaos::evidence
