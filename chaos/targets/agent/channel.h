// JSON lines over a pair of descriptors, served by a thread of its own.
//
// Invariant: send() never blocks. A peer that is silent for a whole lease, does not read, or writes
// anything but a JSON object of bounded size ends the channel.
#pragma once

#include <atomic>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "common/json/json.h"
#include "common/runtime/descriptor.h"

namespace roulette::chaos::targets::agent {

class Channel {
 public:
  // All are called on the channel's thread.
  struct Handlers {
    std::function<void(json)> message;
    std::function<void()> tick;                         // about ten times a second
    std::function<void(const std::string& why)> ended;  // once; nothing is called after it
  };
  // The descriptors stay the caller's, and become non-blocking.
  Channel(int input, int output) : input_(input), output_(output) {}
  ~Channel() { stop(); }
  Channel(const Channel&) = delete;
  Channel& operator=(const Channel&) = delete;

  void start(Handlers handlers);
  // Waits for the thread. Does not call `ended`.
  void stop();
  // Any thread.
  void send(const json& message);
  void fail(const std::string& why);

 private:
  void run();
  [[nodiscard]] bool receive();
  void flush();
  void wake() const;

  const int input_, output_;
  Handlers handlers_;
  runtime::Descriptor wake_;
  std::string received_;
  std::mutex mutex_;  // of the next two
  std::string unsent_, failure_;
  std::atomic<bool> stopping_ = false;
  std::thread thread_;
};

}  // namespace roulette::chaos::targets::agent
