// See relay.h.
#include "chaos/targets/system/carry/relay.h"

#include <algorithm>
#include <array>
#include <cerrno>
#include <optional>

#include <poll.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "chaos/tap/tap_sockets.h"
#include "chaos/targets/system/carry/limits.h"
#include "common/base/assert.h"
#include "common/base/base64.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets {

Relay::Relay(std::function<void(const json&)> send)
    : send_(std::move(send)), wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
  ROULETTE_ASSERT(wake_.get() >= 0);
}

void Relay::start(Task turn) {
  thread_ = std::thread([this, each = std::move(turn)] { run(each); });
}

void Relay::stop() {
  stopping_ = true;
  ::eventfd_write(wake_.get(), 1);
  if (thread_.joinable()) thread_.join();
  reset_all();
}

void Relay::post(Task task) {
  const std::lock_guard lock(mutex_);
  tasks_.push_back(std::move(task));
  ::eventfd_write(wake_.get(), 1);
}

void Relay::reset_all() {
  for (const auto& [id, stream] : std::exchange(streams_, {})) {
    tap::abort_connection(stream.socket.get());
    send_({{"stream", id}, {"reset", true}});
  }
}

void Relay::hear(const json& message) {
  const auto found = streams_.find(static_cast<Id>(unsigned_member(message, "stream")));
  if (found == streams_.end()) return;
  Stream& stream = found->second;
  const std::optional<Bytes> data = decode_base64(string_member(message, "data"));
  const bool is_valid = data && stream.unwritten.size() + data->size() <= kRelayWindowBytes;
  if (is_valid) stream.unwritten.append(data->begin(), data->end());
  stream.under_way -= std::min<std::size_t>(stream.under_way, unsigned_member(message, "taken"));
  stream.heard_end = stream.heard_end || message.contains("end");
  stream.heard_reset = stream.heard_reset || message.contains("reset") || !is_valid;
  advance(found->first);
}

bool Relay::read(Id id, Stream& stream) {
  std::array<char, 32 * 1024> buffer;
  const std::size_t room = std::min(buffer.size(), kRelayWindowBytes - stream.under_way);
  if (stream.read_all || stream.heard_reset || room == 0) return true;
  const ssize_t got = ::recv(stream.socket.get(), buffer.data(), room, MSG_DONTWAIT);
  if (got < 0) return errno == EAGAIN || errno == EINTR;
  const std::string_view data(buffer.data(), static_cast<std::size_t>(got));
  stream.read_all = data.empty();
  stream.under_way += data.size();
  send_(data.empty() ? json{{"stream", id}, {"end", true}}
                     : json{{"stream", id}, {"data", encode_base64(as_bytes(data))}});
  return true;
}

bool Relay::write(Id id, Stream& stream) {
  if (!stream.unwritten.empty()) {
    const ssize_t sent = ::send(stream.socket.get(), stream.unwritten.data(),
                                stream.unwritten.size(), MSG_NOSIGNAL | MSG_DONTWAIT);
    if (sent < 0) return errno == EAGAIN || errno == EINTR;
    stream.unwritten.erase(0, static_cast<std::size_t>(sent));
    send_({{"stream", id}, {"taken", sent}});
  }
  if (stream.unwritten.empty() && stream.heard_end && !std::exchange(stream.wrote_all, true))
    ::shutdown(stream.socket.get(), SHUT_WR);
  return true;
}

// It reads first: a server may respond and close before it has read the whole request.
void Relay::advance(Id id) {
  const auto found = streams_.find(id);
  if (found == streams_.end()) return;
  Stream& stream = found->second;
  const bool works = read(id, stream) && write(id, stream);
  if (!works || (stream.heard_reset && stream.unwritten.empty())) {
    tap::abort_connection(stream.socket.get());
    send_({{"stream", id}, {"reset", true}});
  } else if (!stream.read_all || !stream.wrote_all) {
    return;
  }
  streams_.erase(found);
}

void Relay::run(const Task& turn) {
  while (!stopping_) {
    std::vector<pollfd> sockets{{wake_.get(), POLLIN, 0}};
    std::vector<Id> ids;
    for (const auto& [id, stream] : streams_) {
      const bool reads =
          !stream.read_all && !stream.heard_reset && stream.under_way < kRelayWindowBytes;
      const int events = (reads ? POLLIN : 0) | (stream.unwritten.empty() ? 0 : POLLOUT);
      sockets.push_back({events == 0 ? -1 : stream.socket.get(), static_cast<short>(events), 0});
      ids.push_back(id);
    }
    for (const auto& [fd, wait] : waits_) sockets.push_back({fd, wait.first, 0});
    ::poll(sockets.data(), sockets.size(), static_cast<int>(kRelayTick.us / 1000));
    for (std::size_t i = 1; i < sockets.size(); ++i) {
      if (sockets[i].revents == 0) continue;
      if (i <= ids.size())
        advance(ids[i - 1]);
      else if (const auto wait = waits_.extract(sockets[i].fd))
        wait.mapped().second();
    }
    eventfd_t wakes = 0;
    ::eventfd_read(wake_.get(), &wakes);
    std::unique_lock lock(mutex_);
    const std::vector<Task> tasks = std::exchange(tasks_, {});
    lock.unlock();
    for (const Task& task : tasks) task();
    turn();
  }
}

}  // namespace roulette::chaos::targets
