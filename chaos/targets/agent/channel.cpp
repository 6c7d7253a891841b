// See channel.h.
#include "chaos/targets/agent/channel.h"

#include <array>
#include <cerrno>
#include <csignal>
#include <utility>

#include <fcntl.h>
#include <poll.h>
#include <sys/eventfd.h>

#include "chaos/base/text/masks.h"
#include "chaos/base/text/shallow_json.h"
#include "chaos/targets/agent/limits.h"
#include "chaos/targets/agent/link.h"
#include "common/json/json.h"
#include "common/runtime/clock.h"

namespace roulette::chaos::targets::agent {
namespace {

constexpr int kChannelTickMs = 100;
constexpr const char* kConnectionClosed = "the connection was closed";
constexpr const char* kMaskTexts = "mask_texts";  // a message before one that has masks

}  // namespace

void Channel::start(Handlers handlers) {
  handlers_ = std::move(handlers);
  wake_ = runtime::Descriptor(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK));
  for (const int fd : {input_, output_}) ::fcntl(fd, F_SETFL, ::fcntl(fd, F_GETFL) | O_NONBLOCK);
  thread_ = std::thread(&Channel::run, this);
}

void Channel::stop() {
  stopping_ = true;
  wake();
  if (thread_.joinable()) thread_.join();
}

void Channel::wake() const {
  ::eventfd_write(wake_.get(), 1);
}

void Channel::send(const json& message) {
  std::string line = message.dump(-1, ' ', false, json::error_handler_t::replace) + "\n";
  if (const std::string texts = masks_in(line); !texts.empty())
    line.insert(0, json{{kMaskTexts, texts}}.dump() + "\n");
  const std::lock_guard lock(mutex_);
  if (!failure_.empty()) return;
  if (line.size() > kMaxLineBytes)
    failure_ = "a message was too long to send";
  else if (unsent_.size() + line.size() > kMaxQueuedBytes)
    failure_ = "the other side does not read";
  else
    unsent_ += line;
  wake();
}

void Channel::fail(const std::string& why) {
  const std::lock_guard lock(mutex_);
  if (failure_.empty()) failure_ = why;
  wake();
}

void Channel::flush() {
  const std::lock_guard lock(mutex_);
  if (unsent_.empty()) return;
  const ssize_t sent = ::write(output_, unsent_.data(), unsent_.size());
  if (sent > 0) unsent_.erase(0, static_cast<std::size_t>(sent));
  if (sent < 0 && errno != EAGAIN && errno != EINTR && failure_.empty())
    failure_ = kConnectionClosed;
}

// Whether anything came.
bool Channel::receive() {
  std::array<char, 64 * 1024> buffer;
  const ssize_t got = ::read(input_, buffer.data(), buffer.size());
  if (got == 0 || (got < 0 && errno != EAGAIN && errno != EINTR)) fail(kConnectionClosed);
  if (got <= 0) return false;
  std::size_t begin = 0, end = received_.size();
  received_.append(buffer.data(), static_cast<std::size_t>(got));
  for (; (end = received_.find('\n', end)) != std::string::npos; begin = ++end) {
    auto message = parse_shallow<json>(std::string_view(received_).substr(begin, end - begin));
    bool understood = message.is_object();
    try {
      if (message.contains(kMaskTexts))
        learn_masks(message.at(kMaskTexts).get<std::string>());
      else if (understood)
        handlers_.message(std::move(message));
    } catch (const json::exception&) {
      understood = false;
    }
    if (understood) continue;
    fail("a malformed message was received");
    return true;
  }
  received_.erase(0, begin);
  if (received_.size() > kMaxLineBytes) fail("a message was too long to receive");
  return true;
}

void Channel::run() {
  sigset_t all;
  sigfillset(&all);
  ::pthread_sigmask(SIG_BLOCK, &all, nullptr);  // above all SIGPIPE
  std::int64_t heard_us = runtime::monotonic_us();
  while (!stopping_) {
    handlers_.tick();
    flush();
    std::unique_lock lock(mutex_);
    const std::string failure = failure_;
    std::array<pollfd, 3> waits{pollfd{input_, POLLIN, 0}, pollfd{wake_.get(), POLLIN, 0},
                                pollfd{unsent_.empty() ? -1 : output_, POLLOUT, 0}};
    lock.unlock();
    if (!failure.empty()) return handlers_.ended(failure);
    ::poll(waits.data(), waits.size(), kChannelTickMs);
    eventfd_t wakes = 0;
    ::eventfd_read(wake_.get(), &wakes);
    if (receive())
      heard_us = runtime::monotonic_us();
    else if (runtime::monotonic_us() - heard_us > kLease.us)
      fail("it was silent for " + std::to_string(kLease.us / 1'000'000) + " s");
  }
}

}  // namespace roulette::chaos::targets::agent
