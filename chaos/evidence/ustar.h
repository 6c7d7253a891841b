// A canonical POSIX ustar archive: one set of files has one sequence of bytes.
//
// Invariant: read_ustar() gives back what write_ustar() was given, and takes no other bytes: every
// header is made again from its name and size and must be equal. Names ascend; owner, group, device
// and time are zero, modes 0644, paddings zero, two zero blocks end it. Regular files only.
// Source: POSIX.1-2017, pax, "ustar Interchange Format".
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::evidence {

inline constexpr std::size_t kUstarBlock = 512;
inline constexpr std::size_t kMaxUstarName = 99;  // bytes; no prefix field is used

struct ArchivedFile {
  std::string name;  // relative, of letters, digits and "._-", with "/" between parts
  std::string_view content;
};

// Whether a name may stand in an archive: no part of it is empty, "." or "..".
[[nodiscard]] bool is_archive_name(std::string_view name);

// The name of a folder as it stands in an archive: as it is where it may stand there, before names
// of up to `longest_inside` bytes; else with `_` for each character that may not, and shortened in
// its middle, so that beginning and end (a run's time and its drawn mark) tell it from others.
[[nodiscard]] std::string archive_folder(const std::string& name, std::size_t longest_inside);

// The files in any order; names that repeat or may not stand there, and contents of 8 GiB or more,
// are refused (Usage).
[[nodiscard]] Result<std::string> write_ustar(std::vector<ArchivedFile> files);
// For an archive that is written in pieces: one valid file, which write_ustar()'s may follow.
void append_ustar_file(const ArchivedFile& file, std::string& out);

// Why a file is none that read_ustar() could judge, and what to do: it is empty, or packed by
// another program; empty when neither.
[[nodiscard]] std::string no_archive(std::string_view bytes);

// Views into `archive`. Corrupt, naming the byte offset and what is not canonical there.
[[nodiscard]] Result<std::vector<ArchivedFile>> read_ustar(std::string_view archive);

// The same checks for an archive of `size` bytes that is not in memory.
struct UstarEntry {
  std::string name;
  std::uint64_t at = 0, size = 0;  // of its content
};
using ReadAt = std::function<Result<std::string>(std::uint64_t at, std::uint64_t size)>;
[[nodiscard]] Result<std::vector<UstarEntry>> index_ustar(std::uint64_t size, const ReadAt& read);

}  // namespace roulette::evidence
