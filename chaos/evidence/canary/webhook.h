// Posts a canary's notifications, through an outbox on disk.
//
// Invariant: a notification is deleted only after a 2xx response, so it arrives at least once. The
// URL and the headers are secrets: they are read from a file, and never printed or stored.
#pragma once

#include <optional>

#include "chaos/base/http/curl_client.h"
#include "chaos/evidence/canary/chain.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::evidence::canary {

// The file has the URL in its first line, then any "Name: value" headers.
[[nodiscard]] Result<CurlRequest> read_webhook(const fs::path& file);

class Webhook {
 public:
  // `experiment` is its name for people, which every notification has.
  Webhook(runtime::EventLoop& loop, CurlRequest target, fs::path outbox, std::string experiment);

  // `event` is a word. A second notification of the same segment and event replaces the first.
  void notify(const SegmentLink& link, const std::string& event, const std::string& text);
  // Sends what waits, oldest first. It gives up after a few failures, until the next call.
  void deliver();
  [[nodiscard]] bool busy() const { return busy_; }
  [[nodiscard]] std::size_t pending() const { return waiting().size() + (unsaved_ ? 1 : 0); }

 private:
  [[nodiscard]] std::set<fs::path> waiting() const;
  void send_next();
  void failed(const std::string& why);

  runtime::EventLoop& loop_;
  CurlClient client_;
  CurlRequest target_;
  fs::path outbox_;
  std::string experiment_;
  std::optional<std::string> unsaved_;  // a full disk must not silence the report of it
  runtime::Timer retry_;
  std::set<fs::path> rejected_;  // for their content; they must not hold up the others
  int failures_ = 0;
  bool busy_ = false;
};

}  // namespace roulette::chaos::evidence::canary
