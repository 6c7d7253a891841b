// See passphrase.h.
#include "common/runtime/passphrase.h"

#include <fcntl.h>
#include <termios.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <memory>
#include <utility>
#include <vector>

#include "common/base/assert.h"
#include "common/wire/limits.h"

namespace roulette::runtime {
namespace {

constexpr ByteArray<3> kByteOrderMark{0xef, 0xbb, 0xbf};
// A line for each signer, with room for line ends and the mark.
constexpr std::size_t kMaxInputBytes = limits::kMaxSigners * (kMaxPassphraseBytes + 8);

struct Input {
  Secret<kMaxInputBytes> buffer;
  std::size_t size = 0;

  [[nodiscard]] ByteSpan text() const {
    const ByteSpan all = buffer.span().first(size);
    const bool marked = all.size() >= kByteOrderMark.size() &&
                        std::equal(kByteOrderMark.begin(), kByteOrderMark.end(), all.begin());
    return marked ? all.subspan(kByteOrderMark.size()) : all;
  }
};

Error bad_input(int fd, const std::string& what) {
  return Error{ErrorKind::Usage, "passphrase descriptor " + std::to_string(fd) + ": " + what};
}

Error too_long(int fd) {
  return bad_input(fd,
                   "a passphrase has at most " + std::to_string(kMaxPassphraseBytes) + " bytes");
}

// A descriptor with FD_CLOEXEC was opened by this process, and so is not the user's.
Status check_inherited(int fd) {
  const int flags = ::fcntl(fd, F_GETFD);
  if (flags >= 0 && (flags & FD_CLOEXEC) == 0) return {};
  return bad_input(fd, "is not open: add " + std::to_string(fd) +
                           "<FILE to the command, or use descriptor 0 to type the passphrase");
}

Result<std::unique_ptr<Input>> read_input(int fd, bool one_line) {
  auto input = std::make_unique<Input>();
  while (input->size < kMaxInputBytes) {
    const ssize_t n = ::read(fd, input->buffer.data() + input->size, kMaxInputBytes - input->size);
    if (n < 0 && errno == EINTR) continue;
    if (n < 0) return bad_input(fd, std::string("cannot be read: ") + std::strerror(errno));
    input->size += static_cast<std::size_t>(n);
    if (n == 0 || (one_line && input->buffer.data()[input->size - 1] == '\n')) return input;
  }
  return too_long(fd);
}

Result<std::unique_ptr<Input>> read_and_close(int fd) {
  auto input = read_input(fd, false);
  if (fd > STDERR_FILENO) ::close(fd);
  return input;
}

ByteSpan without_line_end(ByteSpan text) {
  if (text.empty() || text.back() != '\n') return text;
  text = text.first(text.size() - 1);
  return !text.empty() && text.back() == '\r' ? text.first(text.size() - 1) : text;
}

Result<Passphrase> passphrase_in(ByteSpan line, int fd, const std::string& of, PassphraseUse use) {
  const ByteSpan text = without_line_end(line);
  if (text.size() > kMaxPassphraseBytes) return too_long(fd);
  if (use == PassphraseUse::Opens) return Passphrase(text);
  if (text.empty()) return bad_input(fd, "the passphrase of " + of + " is empty");
  const auto breaks = [](std::uint8_t byte) { return byte == '\n' || byte == '\r' || byte == 0; };
  if (std::any_of(text.begin(), text.end(), breaks))
    return bad_input(fd, "the passphrase of " + of +
                             " contains a line break or a zero byte: give one line of UTF-8 text");
  return Passphrase(text);
}

Result<Passphrase> ask_once(int fd, const std::string& prompt, const std::string& of,
                            PassphraseUse use) {
  termios before{};
  if (::tcgetattr(fd, &before) != 0) return bad_input(fd, std::strerror(errno));
  termios silent = before;
  silent.c_lflag &= ~static_cast<tcflag_t>(ECHO);
  if (::tcsetattr(fd, TCSAFLUSH, &silent) != 0) return bad_input(fd, std::strerror(errno));
  std::fprintf(stderr, "%s: ", prompt.c_str());
  const auto input = read_input(fd, true);
  std::fprintf(stderr, "\n");
  if (::tcsetattr(fd, TCSANOW, &before) != 0) return bad_input(fd, std::strerror(errno));
  if (!input) return input.error();
  return passphrase_in((*input)->text(), fd, of, use);
}

Result<Passphrase> ask_at_terminal(int fd, const std::string& of, PassphraseUse use) {
  if (use == PassphraseUse::Opens) return ask_once(fd, "Passphrase of " + of, of, use);
  auto first = ask_once(fd, "New passphrase of " + of, of, use);
  if (!first) return first;
  const auto second = ask_once(fd, "Type it again", of, use);
  if (!second) return second.error();
  if (std::ranges::equal(first->bytes(), second->bytes())) return first;
  return bad_input(fd, "the two passphrases differ: run the command again");
}

// Each with its line end.
std::vector<ByteSpan> lines_of(ByteSpan text) {
  std::vector<ByteSpan> lines;
  while (!text.empty()) {
    const auto end = std::find(text.begin(), text.end(), '\n');
    const std::size_t size =
        std::min(text.size(), static_cast<std::size_t>(end - text.begin()) + 1);
    lines.push_back(text.first(size));
    text = text.subspan(size);
  }
  return lines;
}

std::string name_of_signer(std::uint16_t signer) {
  return "signer-" + std::to_string(signer);
}

}  // namespace

Passphrase::Passphrase(ByteSpan text) : size_(text.size()) {
  ROULETTE_ASSERT(text.size() <= kMaxPassphraseBytes);
  std::copy(text.begin(), text.end(), text_.data());
}

Result<Passphrase> read_passphrase(int fd, const std::string& of, PassphraseUse use) {
  if (const Status open = check_inherited(fd); !open) return open.error();
  if (::isatty(fd) == 1) return ask_at_terminal(fd, of, use);
  const auto input = read_and_close(fd);
  if (!input) return input.error();
  return passphrase_in((*input)->text(), fd, of, use);
}

Result<SignerPassphrases> read_signer_passphrases(std::optional<int> fd, std::uint16_t signers,
                                                  const std::set<std::uint16_t>& wanted,
                                                  PassphraseUse use) {
  if (!fd && wanted.empty()) return SignerPassphrases();
  if (!fd)
    return Error{ErrorKind::Usage,
                 "the share of " + name_of_signer(*wanted.begin()) +
                     " is sealed with a passphrase: give --passphrase-fd N, with one line for all "
                     "signers or one line for each"};
  if (wanted.empty())
    return Error{ErrorKind::Usage,
                 "--passphrase-fd: no share here is sealed with a passphrase; `roulette-signer "
                 "seal-with-passphrase` seals one"};
  if (const Status open = check_inherited(*fd); !open) return open.error();
  const bool typed = ::isatty(*fd) == 1;
  std::unique_ptr<Input> input;
  std::vector<ByteSpan> lines;
  if (!typed) {
    auto read = read_and_close(*fd);
    if (!read) return read.error();
    input = std::move(read).value();
    lines = lines_of(input->text());
    if (lines.size() != 1 && lines.size() != signers)
      return bad_input(*fd, "has " + std::to_string(lines.size()) +
                                " lines: give one for all signers, or one for each of the " +
                                std::to_string(signers));
  }
  SignerPassphrases out;
  for (const std::uint16_t signer : wanted) {
    const std::string name = name_of_signer(signer);
    auto one = typed ? ask_at_terminal(*fd, name, use)
                     : passphrase_in(lines.at(lines.size() == 1 ? 0 : signer), *fd, name,
                                     PassphraseUse::Seals);
    if (!one) return one.error();
    out.emplace(signer, std::move(one).value());
  }
  return out;
}

// A passphrase is shorter than PIPE_BUF, so the write neither blocks nor is split.
Result<PassphrasePipe> PassphrasePipe::open(const Passphrase& passphrase) {
  const auto failed = [] {
    return Error{ErrorKind::Io, std::string("a pipe for a passphrase: ") + std::strerror(errno)};
  };
  int ends[2] = {-1, -1};
  if (::pipe(ends) != 0) return failed();
  PassphrasePipe reading(ends[0]);
  const PassphrasePipe writing(ends[1]);
  const ByteSpan text = passphrase.bytes();
  if (::write(writing.fd(), text.data(), text.size()) != static_cast<ssize_t>(text.size()))
    return failed();
  return reading;
}

}  // namespace roulette::runtime
