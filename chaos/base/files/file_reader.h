// Reads a file or a pipe once from its start, as it is or through gzip (RFC 1952).
//
// Invariant: the end of compressed content is reported only after exactly one complete member with
// the right checksum, and with no byte after it.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "chaos/base/files/pieces.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::inline base::files {

class FileReader {
 public:
  // `on_stored` gets the file's own bytes, before they are decompressed.
  explicit FileReader(runtime::Descriptor file, Sink on_stored = {});
  ~FileReader();

  // Both only before the first read().
  [[nodiscard]] Result<std::string_view> peek();
  void decompress();

  // Up to `most` (> 0) bytes, valid until the next call; none at the end. Corrupt for damaged gzip
  // data, Refused beyond max_expanded_bytes(), otherwise Io. Errors do not name the file.
  [[nodiscard]] Result<std::string_view> read(std::uint64_t most);

  [[nodiscard]] std::uint64_t stored_bytes_read() const { return read_ - unread_.size(); }
  [[nodiscard]] std::uint64_t stored_size() const;  // of a pipe: so far

 private:
  struct Inflater;
  Result<std::string_view> inflate(std::size_t most);

  runtime::Descriptor file_;
  Sink on_stored_;
  std::string buffer_;
  std::string_view unread_;  // of `buffer_`
  std::uint64_t size_ = 0, read_ = 0;
  std::unique_ptr<Inflater> inflater_;
};

}  // namespace roulette::chaos::inline base::files
