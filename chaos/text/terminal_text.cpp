// See terminal_text.h.
#include "chaos/text/terminal_text.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <streambuf>

#include <unistd.h>

#include "common/base/assert.h"
#include "common/base/utf8.h"

namespace roulette::chaos {
namespace {

constexpr std::string_view kEraseLine = "\r\033[K";

// C0, DEL and C1; the characters with the Unicode property Bidi_Control; U+2028 and U+2029.
bool acts_on_terminal(std::uint32_t c) {
  return c < 0x20 || (c >= 0x7f && c <= 0x9f) || c == 0x61c || c == 0x200e || c == 0x200f ||
         (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

// Moves the first character of `text` to `out`. A stream keeps its layout, and those bytes of a
// file name in another encoding that no terminal takes for a control.
void move_character(std::string_view& text, bool stream, std::string& out) {
  const auto first = static_cast<std::uint8_t>(text[0]);
  const std::size_t length = first < 0x80 ? 1 : utf8_sequence_length(text);
  std::uint32_t c = length > 1 ? first & (0x7fU >> length) : first;
  for (std::size_t i = 1; i < length; ++i)
    c = c << 6 | (static_cast<std::uint8_t>(text[i]) & 0x3fU);
  const bool layout = c == '\n' || c == '\t' || text.starts_with("\r\n");
  const std::string_view character = text.substr(0, std::max<std::size_t>(length, 1));
  text.remove_prefix(character.size());
  if (stream ? layout || !acts_on_terminal(c) : length != 0 && !acts_on_terminal(c)) {
    out += character;
    return;
  }
  std::array<char, 16> escaped{};
  std::snprintf(escaped.data(), escaped.size(), length == 0 ? "\\x%02x" : "\\u%04x", c);
  out += escaped.data();
}

// Whether the next write decides what these last bytes mean.
bool is_unfinished(std::string_view rest) {
  if (rest == "\r") return true;
  const auto first = static_cast<std::uint8_t>(rest[0]);
  const std::size_t needed = first >= 0xf0 ? 4 : first >= 0xe0 ? 3 : first >= 0xc2 ? 2 : 1;
  return rest.size() < needed && std::all_of(rest.begin() + 1, rest.end(), [](char c) {
           return (static_cast<std::uint8_t>(c) & 0xc0) == 0x80;
         });
}

// One descriptor, as a stdio stream and as the buffer of a C++ stream.
class FilteredOutput final : public std::streambuf {
 public:
  explicit FilteredOutput(int fd) : fd_(fd), terminal_(::isatty(fd) == 1) {
    file_ = ::fopencookie(this, "w", {nullptr, write_of_stdio, nullptr, nullptr});
    ROULETTE_ASSERT(file_ != nullptr);
    const int buffering = fd == STDERR_FILENO ? _IONBF : terminal_ ? _IOLBF : _IOFBF;
    (void)std::setvbuf(file_, nullptr, buffering, BUFSIZ);
  }
  [[nodiscard]] std::FILE* file() const { return file_; }

 private:
  static ssize_t write_of_stdio(void* self, const char* bytes, std::size_t size) {
    auto& output = *static_cast<FilteredOutput*>(self);
    std::string_view text(bytes, size);
    if (output.terminal_ && output.fd_ == STDERR_FILENO && text.starts_with(kEraseLine)) {
      output.unfinished_.clear();
      if (!output.write_all(kEraseLine)) return 0;
      text.remove_prefix(kEraseLine.size());
    }
    return output.write_filtered(text) ? static_cast<ssize_t>(size) : 0;
  }

  std::streamsize xsputn(const char* bytes, std::streamsize count) override {
    const auto size = static_cast<std::size_t>(count);
    if (fd_ != STDERR_FILENO)
      return static_cast<std::streamsize>(std::fwrite(bytes, 1, size, file_));
    // Not through stdio: each operand of << would count as the start of a call.
    ::flockfile(file_);
    const bool written = write_filtered({bytes, size});
    ::funlockfile(file_);
    return written ? count : 0;
  }
  int_type overflow(int_type c) override {
    if (c == traits_type::eof()) return traits_type::not_eof(c);
    const char byte = traits_type::to_char_type(c);
    return xsputn(&byte, 1) == 1 ? c : traits_type::eof();
  }
  int sync() override { return std::fflush(file_); }

  bool write_filtered(std::string_view text) {
    const std::string all = unfinished_.append(text);
    std::string_view rest = all;
    std::string out;
    while (!rest.empty() && !is_unfinished(rest)) move_character(rest, true, out);
    unfinished_ = rest;
    return write_all(out);
  }
  [[nodiscard]] bool write_all(std::string_view bytes) const {
    while (!bytes.empty()) {
      const ssize_t written = ::write(fd_, bytes.data(), bytes.size());
      if (written < 0 && errno == EINTR) continue;
      if (written <= 0) return false;
      bytes.remove_prefix(static_cast<std::size_t>(written));
    }
    return true;
  }

  int fd_;
  bool terminal_;
  std::FILE* file_ = nullptr;
  std::string unfinished_;
};

}  // namespace

void filter_terminal_output() {
  // Never destroyed: exit() flushes the streams after the destructors have run.
  static auto* const out = new FilteredOutput(STDOUT_FILENO);
  static auto* const err = new FilteredOutput(STDERR_FILENO);
  stdout = out->file();  // glibc documents these as assignable
  stderr = err->file();
  std::cout.rdbuf(out);
  std::cerr.rdbuf(err);
  std::clog.rdbuf(err);
}

std::string visible_line(std::string_view text) {
  std::string out;
  while (!text.empty()) move_character(text, false, out);
  return out;
}

}  // namespace roulette::chaos
