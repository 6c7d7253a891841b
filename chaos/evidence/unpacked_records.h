// A bundle that was read once from start to end: its records as a folder that judges can read, its
// documents in memory, and the hash of every file.
//
// Invariants: each hash is of the bytes that were unpacked, so a bundle that changes meanwhile
// cannot have some bytes verified and others judged. Only names that a run's records can have are
// used as paths, below a private folder (in TMPDIR) that goes with this object. Whether the bundle
// is authentic, verify_bundle() says.
#pragma once

#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "chaos/base/files/temporary_path.h"
#include "chaos/evidence/bundle_files.h"

namespace roulette::chaos::evidence {

// Corrupt, with a finding as its message, for anything but a canonical archive of one folder.
// Preflight where nobody can tell: the file is unreadable or beyond a limit, or TMPDIR is full.
class UnpackedRecords {
 public:
  // `files`: name within the run's folder -> content.
  [[nodiscard]] static Result<UnpackedRecords> make(
      const std::map<std::string, std::string>& files);
  [[nodiscard]] static Result<UnpackedRecords> of_bundle(std::string_view archive);
  // Plain or compressed; also a pipe. `on_stored` gets the file's own bytes.
  [[nodiscard]] static Result<UnpackedRecords> of_file(const std::filesystem::path& file,
                                                       const files::Sink& on_stored = {});
  // A file of this bundle in kRunBundlesFolder. Usage if it is empty or compressed.
  [[nodiscard]] Result<UnpackedRecords> inner_bundle(const std::string& name) const;

  [[nodiscard]] const std::filesystem::path& path() const { return folder_->path(); }
  [[nodiscard]] const RunFiles& files() const { return files_; }
  [[nodiscard]] std::uint64_t bytes() const { return bytes_; }  // of the archive, decompressed

 private:
  UnpackedRecords() = default;
  static Result<UnpackedRecords> open(const std::filesystem::path& file, bool is_inner,
                                      const files::Sink& on_stored);
  static Result<UnpackedRecords> unpack(const ReadSome& read,
                                        const std::function<std::uint64_t()>& stored_size);
  Status add(const UstarEntry& entry, const files::Producer& content);
  Status add_document(const std::string& name, std::uint64_t size, const files::Producer& content);
  Status add_link(const std::string& name, const std::string& target);
  [[nodiscard]] std::filesystem::path place_of(const std::string& name) const;

  std::unique_ptr<files::TemporaryPath> folder_;
  RunFiles files_{"", {}};
  std::uint64_t bytes_ = 0, linked_bytes_ = 0, document_bytes_ = 0;
};

}  // namespace roulette::chaos::evidence
