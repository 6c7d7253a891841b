// See terminal_text.h.
#include "chaos/base/text/terminal_text.h"

#include <algorithm>
#include <cerrno>
#include <cstdint>
#include <cstdio>
#include <iostream>
#include <streambuf>

#include <unistd.h>

#include "chaos/base/text/masks.h"
#include "common/base/assert.h"
#include "common/base/strings.h"
#include "common/base/utf8.h"

namespace roulette::chaos::inline base {
namespace {

constexpr std::string_view kEraseLine = "\r\033[K";

// Moves the first character of `text` to `out`. A stream keeps its layout, and those bytes of a
// file name in another encoding that no terminal takes for a control.
void move_character(std::string_view& text, bool stream, std::string& out) {
  const bool layout = text[0] == '\n' || text[0] == '\t' || text.starts_with("\r\n");
  const Character c = take_character(text);
  if (stream ? layout || !c.acts_on_terminal() : c.valid && !c.acts_on_terminal())
    out += c.bytes;
  else
    out += c.valid ? formatted("\\u%04x", c.code) : formatted("\\x%02x", c.code);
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
    // A command's result goes to stdout, from where it is passed on.
    const std::string all = unfinished_.append(fd_ == STDERR_FILENO ? unmasked(text) : text);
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

Character take_character(std::string_view& text) {
  const auto first = static_cast<std::uint8_t>(text[0]);
  const std::size_t length = first < 0x80 ? 1 : utf8_sequence_length(text);
  Character c{text.substr(0, std::max<std::size_t>(length, 1)),
              length > 1 ? first & (0x7fU >> length) : first, length != 0};
  for (const char byte : c.bytes.substr(1))
    c.code = c.code << 6 | (static_cast<std::uint8_t>(byte) & 0x3fU);
  text.remove_prefix(c.bytes.size());
  return c;
}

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

std::string without_direction_overrides(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const Character c = take_character(text);
    if ((c.code >= 0x202a && c.code <= 0x202e) || (c.code >= 0x2066 && c.code <= 0x2069))
      out += formatted("\\u%04x", c.code);
    else
      out += c.bytes;
  }
  return out;
}

std::string visible_line(std::string_view text) {
  std::string out;
  while (!text.empty()) move_character(text, false, out);
  return out;
}

}  // namespace roulette::chaos::inline base
