// The passphrase of a sealed share, read from a descriptor: a file, a pipe or a terminal.
//
// Invariant: a passphrase never comes from argv or the environment, is never echoed or put into an
// error, and is zeroed when it goes. A byte order mark and one final LF or CRLF are not part of it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "common/base/result.h"
#include "common/base/secret.h"
#include "common/runtime/descriptor.h"

namespace roulette::runtime {

inline constexpr std::size_t kMaxPassphraseBytes = 1024;

class Passphrase {
 public:
  explicit Passphrase(ByteSpan text);  // at most kMaxPassphraseBytes
  [[nodiscard]] ByteSpan bytes() const { return text_.span().first(size_); }

 private:
  Secret<kMaxPassphraseBytes> text_;
  std::size_t size_;
};

// A passphrase that may seal something is one line that is not empty; a terminal asks for it twice.
enum class PassphraseUse : std::uint8_t { Opens, Seals };

// Reads `fd` to its end and closes it; at a terminal, asks for one line. `of` completes the prompt
// "Passphrase of". The descriptor must be one that the process inherited.
[[nodiscard]] Result<Passphrase> read_passphrase(int fd, const std::string& of, PassphraseUse use);

// For commands that work on a whole group. `fd` holds one line for all signers, or one line for
// each of `signers`, signer 0 first. Returns the passphrases of `wanted`; Usage if there is a
// descriptor and nobody is wanted, or the reverse.
using SignerPassphrases = std::map<std::uint16_t, Passphrase>;
[[nodiscard]] Result<SignerPassphrases> read_signer_passphrases(
    std::optional<int> fd, std::uint16_t signers, const std::set<std::uint16_t>& wanted,
    PassphraseUse use);

// A pipe from which one child process reads a passphrase. Children inherit it while this exists.
class PassphrasePipe {
 public:
  [[nodiscard]] static Result<PassphrasePipe> open(const Passphrase& passphrase);
  [[nodiscard]] int fd() const { return fd_.get(); }

 private:
  explicit PassphrasePipe(int fd) : fd_(fd) {}
  Descriptor fd_;
};

}  // namespace roulette::runtime
