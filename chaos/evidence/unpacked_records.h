// The records of a bundle as a folder that judges can read.
//
// Invariant: only names that a run's records can have are written, below a new folder of our own
// (in TMPDIR) that goes with this object. Whether the bundle is authentic, verify_bundle() says.
#pragma once

#include <filesystem>
#include <map>
#include <string>
#include <string_view>

#include "common/base/result.h"

namespace roulette::evidence {

class UnpackedRecords {
 public:
  // `files`: name within the run's folder -> content. Fails only where this machine has no room.
  [[nodiscard]] static Result<UnpackedRecords> make(
      const std::map<std::string, std::string>& files);
  [[nodiscard]] static Result<UnpackedRecords> of_bundle(std::string_view archive);
  UnpackedRecords(UnpackedRecords&& other) noexcept;
  UnpackedRecords& operator=(UnpackedRecords&&) = delete;
  ~UnpackedRecords();
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  explicit UnpackedRecords(std::filesystem::path path) : path_(std::move(path)) {}
  std::filesystem::path path_;
};

}  // namespace roulette::evidence
