// Zeroes a buffer that holds a private key at the end of a scope. The buffer must outlive the
// guard, and must not be resized or moved from.
#pragma once

#include <cstddef>
#include <span>

#include <string.h>

namespace roulette::chaos::inline base {

class WipeOnExit {
 public:
  template <class Byte>
  WipeOnExit(Byte* data, std::size_t size)
      : bytes_(std::as_writable_bytes(std::span(data, size))) {}
  WipeOnExit(const WipeOnExit&) = delete;
  WipeOnExit& operator=(const WipeOnExit&) = delete;
  ~WipeOnExit() {
    if (!bytes_.empty()) explicit_bzero(bytes_.data(), bytes_.size());
  }

 private:
  std::span<std::byte> bytes_;
};

}  // namespace roulette::chaos::inline base
