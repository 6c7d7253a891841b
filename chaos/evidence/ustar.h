// A canonical POSIX ustar archive: one set of files has one sequence of bytes.
//
// Invariant: read_ustar() gives back what write_ustar() was given, and takes no other bytes: every
// header is made again from its name and size and must be equal. Names ascend; owner, group, device
// and time are zero, modes 0644, paddings zero, two zero blocks end it. Regular files only.
// An archive that is written and read in pieces may also have the hard links of may_link().
// Source: POSIX.1-2017, pax, "ustar Interchange Format".
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "chaos/base/files/pieces.h"
#include "common/base/bytes.h"
#include "common/base/result.h"

namespace roulette::chaos::evidence {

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

// For an archive that is written in pieces, with valid names in ascending order.
[[nodiscard]] Status write_ustar_file(const std::string& name, std::uint64_t size,
                                      const files::Producer& content, const files::Sink& out);
// A link's target is the nearest regular file before it, and both are in the run's state/.
[[nodiscard]] bool may_link(std::string_view name, std::string_view target);
void write_ustar_link(const std::string& name, const std::string& target, const files::Sink& out);
void write_ustar_end(const files::Sink& out);

// Why a file is none that read_ustar() could judge, and what to do: it is empty, or packed by
// another program; empty when neither.
[[nodiscard]] std::string no_archive(std::string_view bytes);

// Views into `archive`. Corrupt, naming the byte offset and what is not canonical there.
[[nodiscard]] Result<std::vector<ArchivedFile>> read_ustar(std::string_view archive);

struct UstarEntry {
  std::string name;
  std::uint64_t at = 0, size = 0;  // of its content
  std::string link;                // the target of a hard link, which has no content
};
// Up to `most` bytes, valid until the next call; none at the end.
using ReadSome = std::function<Result<std::string_view>(std::uint64_t most)>;
[[nodiscard]] ReadSome reader_of(std::string_view bytes);
// The checks of read_ustar() in one pass. `content` can be read once, during the call.
using TakeMember = std::function<Status(const UstarEntry&, const files::Producer& content)>;
[[nodiscard]] Status scan_ustar(const ReadSome& read, const TakeMember& take);

}  // namespace roulette::chaos::evidence
