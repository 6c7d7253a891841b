// Writing and refusing archives: see ustar.h.
#include "chaos/evidence/ustar.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "chaos/evidence/limits.h"
#include "common/base/assert.h"
#include "common/base/strings.h"
#include "common/base/utf8.h"

namespace roulette::chaos::evidence {
namespace {

constexpr char kCutShort[] = " (cut short? copy the file again)";
using Header = std::array<char, kUstarBlock>;

// Fields of the header that are not zero: offset, length.
struct Field {
  std::size_t at, length;
  const char* what;
};
constexpr Field kName{0, 100, "name"}, kMode{100, 8, "mode"}, kUid{108, 8, "owner"},
    kGid{116, 8, "group"}, kSize{124, 12, "size"}, kTime{136, 12, "time"},
    kChecksum{148, 8, "checksum"}, kType{156, 1, "type"}, kMagic{257, 8, "magic and version"};
constexpr Field kLinkName{157, 100, "link name"};
constexpr std::array<Field, 10> kFields{kName, kMode, kUid, kGid, kSize,
                                       kTime, kChecksum, kType, kMagic, kLinkName};

void put(Header& header, const Field& field, std::string_view text) {
  ROULETTE_ASSERT(text.size() <= field.length);
  std::memcpy(header.data() + field.at, text.data(), text.size());
}

std::string octal(std::uint64_t value, int digits) {
  return formatted("%0*llo", digits, static_cast<unsigned long long>(value));
}

Header header_of(std::string_view name, std::uint64_t size, std::string_view link = {}) {
  Header header{};
  put(header, kName, name);
  put(header, kMode, "0000644");
  put(header, kUid, "0000000");
  put(header, kGid, "0000000");
  put(header, kSize, octal(size, 11));
  put(header, kTime, "00000000000");
  put(header, kType, link.empty() ? "0" : "1");
  if (!link.empty()) put(header, kLinkName, link);
  put(header, kMagic, std::string_view("ustar\0" "00", 8));
  put(header, kChecksum, "        ");
  std::uint64_t sum = 0;
  for (const char c : header) sum += static_cast<unsigned char>(c);
  put(header, kChecksum, octal(sum, 6) + std::string("\0 ", 2));
  return header;
}

std::size_t padded(std::size_t size) {
  return (size + kUstarBlock - 1) / kUstarBlock * kUstarBlock;
}

Error not_canonical(std::size_t offset, const std::string& what) {
  return Error{ErrorKind::Corrupt,
               "byte " + std::to_string(offset) + ": " + what + ": not a canonical archive"};
}

bool all_zero(std::string_view bytes) {
  return std::all_of(bytes.begin(), bytes.end(), [](char c) { return c == '\0'; });
}

// What stands in the header's size field; nothing unless it is eleven octal digits and a NUL.
std::optional<std::uint64_t> size_in(std::string_view header) {
  std::uint64_t size = 0;
  for (std::size_t i = 0; i + 1 < kSize.length; ++i) {
    const char c = header[kSize.at + i];
    if (c < '0' || c > '7') return std::nullopt;
    size = size * 8 + static_cast<std::uint64_t>(c - '0');
  }
  if (header[kSize.at + kSize.length - 1] != '\0') return std::nullopt;
  return size;
}

// Where the first byte that differs stands, for people.
std::string difference(const Header& wanted, std::string_view found) {
  std::size_t at = 0;
  while (at < kUstarBlock && wanted[at] == found[at]) ++at;
  for (const Field& field : kFields) {
    if (at >= field.at && at < field.at + field.length)
      return std::string("invalid header field: ") + field.what;
  }
  return "invalid header field: it must be zero";
}

class Scanner {
 public:
  Scanner(const ReadSome& read, const TakeMember& take) : read_(read), take_(take) {}

  Status scan() {
    for (;;) {
      header_at_ = at_;
      const Result<std::string> block = next(kUstarBlock);
      if (!block) return block.error();
      if (block->size() < kUstarBlock || all_zero(*block)) return check_end();
      const Result<UstarEntry> entry = parse_header(*block);
      if (!entry) return entry.error();
      if (Status taken = pass_member(*entry); !taken) return taken;
      last_ = entry->name;
      if (entry->link.empty()) last_regular_ = entry->name;
    }
  }

 private:
  // Stops early at the end of the input.
  Status pass_until(std::uint64_t end, const files::Sink& out) {
    while (at_ < end) {
      const Result<std::string_view> piece = read_(end - at_);
      if (!piece) return piece.error();
      if (piece->empty()) break;
      at_ += piece->size();
      out(*piece);
    }
    return {};
  }

  Result<std::string> next(std::uint64_t size) {
    std::string out;
    const Status read = pass_until(at_ + size, [&](std::string_view piece) { out += piece; });
    if (!read) return read.error();
    return out;
  }

  Status check_end() {
    const Result<std::string> rest = next(kUstarBlock + 1);
    if (!rest) return rest.error();
    const std::uint64_t length = at_ - header_at_;
    if (length == 2 * kUstarBlock && all_zero(*rest)) return {};
    return not_canonical(header_at_, std::string("the end is not two blocks of zeros") +
                                         (length < 2 * kUstarBlock ? kCutShort : ""));
  }

  [[nodiscard]] Result<UstarEntry> parse_header(std::string_view block) const {
    const std::string_view named = block.substr(kName.at, kName.length);
    const std::string name(named.substr(0, named.find('\0')));
    if (!is_archive_name(name)) return not_canonical(header_at_, "invalid file name");
    if (!last_.empty() && !(last_ < name))
      return not_canonical(header_at_, name + " does not come after " + last_);
    const std::optional<std::uint64_t> length = size_in(block);
    if (!length) return not_canonical(header_at_, name + ": invalid header field: size");
    const bool is_link = block[kType.at] == '1' && *length == 0 && may_link(name, last_regular_);
    UstarEntry entry{name, at_, *length, is_link ? last_regular_ : ""};
    const Header wanted = header_of(name, *length, entry.link);
    if (std::string_view(wanted.data(), wanted.size()) != block)
      return not_canonical(header_at_, name + ": " + difference(wanted, block));
    return entry;
  }

  Status pass_member(const UstarEntry& entry) {
    const auto cut_short = [&] {
      return not_canonical(header_at_, entry.name + ": the archive ends within it" + kCutShort);
    };
    const std::uint64_t end = entry.at + entry.size;
    const files::Producer content = [&](const files::Sink& out) -> Status {
      if (Status read = pass_until(end, out); !read || at_ == end) return read;
      return cut_short();
    };
    if (Status taken = take_(entry, content); !taken) return taken;
    if (Status skipped = content([](std::string_view) {}); !skipped) return skipped;
    const Result<std::string> padding = next(padded(entry.size) - entry.size);
    if (!padding) return padding.error();
    if (at_ % kUstarBlock != 0) return cut_short();
    if (!all_zero(*padding)) return not_canonical(end, entry.name + ": its padding is not zero");
    return {};
  }

  const ReadSome& read_;
  const TakeMember& take_;
  std::uint64_t at_ = 0, header_at_ = 0;
  std::string last_, last_regular_;
};

}  // namespace

bool is_archive_name(std::string_view name) {
  if (name.empty() || name.size() > kMaxUstarName) return false;
  std::size_t from = 0;
  while (from <= name.size()) {
    const std::size_t to = std::min(name.find('/', from), name.size());
    const std::string_view part = name.substr(from, to - from);
    if (part.empty() || part == "." || part == "..") return false;
    from = to + 1;
  }
  return std::all_of(name.begin(), name.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           c == '.' || c == '_' || c == '-' || c == '/';
  });
}

std::string no_archive(std::string_view bytes) {
  struct Packed {
    std::string_view magic;
    const char *name, *command;
  };
  static constexpr std::array<Packed, 6> kPacked{{{"\x1f\x8b", "gzip", "gzip -d"},
                                                  {"BZh", "bzip2", "bzip2 -d"},
                                                  {{"\xfd" "7zXZ\0", 6}, "xz", "xz -d"},
                                                  {"\x28\xb5\x2f\xfd", "zstd", "zstd -d"},
                                                  {"PK\x03\x04", "zip", "unzip"},
                                                  {"7z\xbc\xaf\x27\x1c", "7z", "7z x"}}};
  if (bytes.empty()) return "the file is empty: copy it again";
  for (const Packed& packed : kPacked) {
    if (bytes.starts_with(packed.magic))
      return std::string("packed with ") + packed.name + ": unpack it (" + packed.command +
             "), and verify the result";
  }
  return "";
}

std::string archive_folder(const std::string& name, std::size_t longest_inside) {
  constexpr std::size_t kEnd = 5, kLeast = 20;  // "-83ab"; a run's time and more
  const std::size_t most = kMaxUstarName - 1 - std::min(longest_inside, kMaxUstarName - 1 - kLeast);
  if (is_archive_name(name) && name.size() <= most) return name;
  std::string out;
  for (std::size_t at = 0; at < name.size();) {
    const std::string_view rest = std::string_view(name).substr(at);
    const bool fits = rest.front() != '/' && is_archive_name("_" + std::string(1, rest.front()));
    out += fits ? rest.front() : '_';
    at += std::max<std::size_t>(1, utf8_sequence_length(rest));
  }
  if (out.size() > most)
    out = out.substr(0, most - kEnd - 1) + "_" + out.substr(out.size() - kEnd);
  return is_archive_name(out) ? out : "_" + out;  // no "." and ".."
}

Result<std::string> write_ustar(std::vector<ArchivedFile> files) {
  std::sort(files.begin(), files.end(),
            [](const ArchivedFile& a, const ArchivedFile& b) { return a.name < b.name; });
  std::size_t total = 2 * kUstarBlock;
  for (std::size_t i = 0; i < files.size(); ++i) {
    const ArchivedFile& file = files[i];
    if (!is_archive_name(file.name))
      return Error{ErrorKind::Usage, "'" + file.name + "' is not a valid file name for an archive"};
    if (i > 0 && files[i - 1].name == file.name)
      return Error{ErrorKind::Usage, file.name + " is listed twice"};
    if (file.content.size() > kMaxMemberBytes)
      return Error{ErrorKind::Usage, file.name + " is too large for an archive"};
    total += kUstarBlock + padded(file.content.size());
  }
  std::string out;
  out.reserve(total);
  for (const ArchivedFile& file : files) {
    out.append(header_of(file.name, file.content.size()).data(), kUstarBlock).append(file.content);
    out.resize(padded(out.size()));
  }
  out.resize(total);
  return out;
}

Status write_ustar_file(const std::string& name, std::uint64_t size,
                        const files::Producer& content, const files::Sink& out) {
  out({header_of(name, size).data(), kUstarBlock});
  std::uint64_t written = 0;
  Status made = content([&](std::string_view piece) {
    written += piece.size();
    out(piece);
  });
  if (!made) return made;
  if (written != size) return Error{ErrorKind::Preflight, name + " changed while it was read"};
  out(std::string(padded(size) - size, '\0'));
  return {};
}

bool may_link(std::string_view name, std::string_view target) {
  const std::string state = std::string(name.substr(0, name.find('/'))) + "/state/";
  return name.starts_with(state) && target.starts_with(state);
}

void write_ustar_link(const std::string& name, const std::string& target,
                      const files::Sink& out) {
  out({header_of(name, 0, target).data(), kUstarBlock});
}

void write_ustar_end(const files::Sink& out) { out(std::string(2 * kUstarBlock, '\0')); }

ReadSome reader_of(std::string_view bytes) {
  return [bytes](std::uint64_t most) mutable -> Result<std::string_view> {
    const std::string_view piece = bytes.substr(0, most);
    bytes.remove_prefix(piece.size());
    return piece;
  };
}

Status scan_ustar(const ReadSome& read, const TakeMember& take) {
  return Scanner(read, take).scan();
}

Result<std::vector<ArchivedFile>> read_ustar(std::string_view archive) {
  std::vector<ArchivedFile> files;
  const auto take = [&](const UstarEntry& entry, const files::Producer&) -> Status {
    if (!entry.link.empty()) return not_canonical(entry.at - kUstarBlock, entry.name + ": a link");
    files.push_back({entry.name, archive.substr(entry.at, entry.size)});
    return {};
  };
  if (const Status read = scan_ustar(reader_of(archive), take); !read) return read.error();
  return files;
}

}  // namespace roulette::chaos::evidence
