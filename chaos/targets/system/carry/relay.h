// One end of the TCP connections that pass between a run and an agent, on a thread of its own: the
// run's loop often waits for a request that is carried here. Both ends send the same messages:
//   {stream, data}   bytes, in base64       {stream, end}     the sender's socket has ended them
//   {stream, taken}  so many were written   {stream, reset}   it has failed
//
// Invariants: a connection that breaks on one side is reset on the other, and never ends in order.
// At most kRelayWindowBytes of one direction are under way.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "common/json/json.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets {

class Relay {
 public:
  using Id = std::int64_t;
  using Task = std::function<void()>;
  explicit Relay(std::function<void(const json&)> send);
  ~Relay() { stop(); }
  Relay(const Relay&) = delete;
  Relay& operator=(const Relay&) = delete;

  // `turn` is called after all events that came together, and at least every kRelayTick.
  void start(Task turn);
  // Waits for the thread, and resets every connection.
  void stop();
  // Any thread.
  void post(Task task);

  // ---- on its thread ----
  // Calls `ready` once, unless forget() comes first. One wait for each descriptor.
  void when(int fd, short events, Task ready) { waits_[fd] = {events, std::move(ready)}; }
  void forget(int fd) { waits_.erase(fd); }
  // `socket` is connected, and does not block.
  void carry(Id id, runtime::Descriptor socket) { streams_[id].socket = std::move(socket); }
  // A message of the other end. One for a stream that has ended is ignored.
  void hear(const json& message);
  void reset_all();
  [[nodiscard]] std::size_t size() const { return streams_.size(); }

 private:
  struct Stream {
    runtime::Descriptor socket;
    std::string unwritten;
    std::size_t under_way = 0;
    bool read_all = false, heard_end = false, heard_reset = false, wrote_all = false;
  };
  void run(const Task& turn);
  // Both return whether the socket still works.
  [[nodiscard]] bool read(Id id, Stream& stream);
  [[nodiscard]] bool write(Id id, Stream& stream);
  void advance(Id id);

  std::function<void(const json&)> send_;
  runtime::Descriptor wake_;
  std::map<int, std::pair<short, Task>> waits_;
  std::map<Id, Stream> streams_;
  std::mutex mutex_;  // of `tasks_`
  std::vector<Task> tasks_;
  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace roulette::chaos::targets
