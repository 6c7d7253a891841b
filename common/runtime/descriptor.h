// An open file descriptor that is closed with its owner.
#pragma once

#include <string>
#include <utility>

#include <unistd.h>

namespace roulette::runtime {

class Descriptor {
 public:
  explicit Descriptor(int fd = -1) : fd_(fd) {}
  Descriptor(Descriptor&& other) noexcept : fd_(std::exchange(other.fd_, -1)) {}
  Descriptor& operator=(Descriptor&& other) noexcept {
    std::swap(fd_, other.fd_);
    return *this;
  }
  ~Descriptor() {
    if (fd_ >= 0) ::close(fd_);
  }
  [[nodiscard]] int get() const { return fd_; }
  [[nodiscard]] int release() { return std::exchange(fd_, -1); }
  // A path that opens the same file, also after it was renamed or deleted.
  [[nodiscard]] std::string link() const { return "/proc/self/fd/" + std::to_string(fd_); }
  explicit operator bool() const { return fd_ >= 0; }

 private:
  int fd_;
};

}  // namespace roulette::runtime
