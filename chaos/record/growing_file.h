// An NDJSON record that somebody is still writing, read line by line as it grows.
//
// Invariant: each whole line is handed over once, in order, and no byte is read twice; a line that
// is still being written waits. The file may be removed meanwhile: what was written is read to its
// end. Memory is bounded by the longest line. It understands no line.
#pragma once

#include <cstdint>
#include <filesystem>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

#include "chaos/base/files/file_reader.h"
#include "common/base/result.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::record {

inline constexpr std::size_t kMaxRecordLineBytes = 1 << 20;  // longer ones are skipped and counted

class GrowingFile {
 public:
  explicit GrowingFile(std::filesystem::path path) : path_(std::move(path)) {}

  // Reads at most `most` further bytes. Returns how many came: 0 at the end so far, and while there
  // is no such file. An error says why it cannot be read.
  [[nodiscard]] Result<std::size_t> read_more(std::size_t most,
                                              const std::function<void(std::string_view)>& take);
  [[nodiscard]] std::uint64_t bytes_read() const { return offset_; }
  // As it is now, or as it was when it was removed.
  [[nodiscard]] std::uint64_t size() const;
  [[nodiscard]] std::uint64_t lines_skipped() const { return skipped_; }
  [[nodiscard]] const std::filesystem::path& path() const { return path_; }

 private:
  [[nodiscard]] Status open();
  [[nodiscard]] Result<std::string_view> next_piece(std::size_t most);
  void take_lines(std::string_view piece, const std::function<void(std::string_view)>& take);

  std::filesystem::path path_;
  runtime::Descriptor fd_;
  std::unique_ptr<files::FileReader> compressed_;  // instead of `fd_`; it no longer grows
  std::uint64_t offset_ = 0, skipped_ = 0;
  std::string begun_;  // a line without its end
  bool skipping_ = false;
};

}  // namespace roulette::chaos::record
