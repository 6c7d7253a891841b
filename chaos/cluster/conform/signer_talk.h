// A coordinator's end of one connection to the signer that is examined (docs/cluster/protocol.md).
//
// Invariant: every wait has a timeout. It sends the caller's messages and keeps the responses.
#pragma once

#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "chaos/cluster/conform/conform_files.h"
#include "common/runtime/event_loop.h"
#include "common/runtime/tls_transport.h"
#include "common/wire/messages.h"

namespace roulette::chaos::cluster::conform {

inline constexpr Duration kAnswerTimeout = seconds(10);
inline constexpr Duration kStartTimeout = seconds(30);

class SignerTalk {
 public:
  // Connects and greets, until the signer's first status is there. Preflight: it is not; the
  // cause is Connect if no connection is open. It stops waiting when `give_up` says so.
  [[nodiscard]] static Result<std::unique_ptr<SignerTalk>> open(
      runtime::EventLoop& loop, const Files& files, const runtime::TlsIdentity& caller,
      Duration timeout = kAnswerTimeout, const std::function<bool()>& give_up = {});
  explicit SignerTalk(runtime::EventLoop& loop) : loop_(loop) {}  // not connected: see open()

  void send(const wire::Message& message);
  // The next message; nothing: the connection ended, or it says nothing.
  [[nodiscard]] std::optional<wire::Message> next();
  // The next one that is no status: what answers a request.
  [[nodiscard]] std::optional<wire::Message> answer();
  template <class M>
  [[nodiscard]] std::optional<M> answer_as() {
    auto message = answer();
    if (!message || !std::holds_alternative<M>(*message)) return std::nullopt;
    return std::get<M>(std::move(*message));
  }

  [[nodiscard]] const wire::Hello& greeting() const { return *greeting_; }
  [[nodiscard]] const wire::SignerStatus& status() const { return *first_; }  // the first one
  [[nodiscard]] bool lost() const { return lost_; }
  [[nodiscard]] bool answered() const;  // answer() would not wait
  // Called the moment a message is there, before anybody waits for it.
  void on_message(std::function<void(const wire::Message&)> heard) { heard_ = std::move(heard); }

 private:
  void take(ByteSpan payload);

  runtime::EventLoop& loop_;
  std::unique_ptr<runtime::TlsTransport> transport_;
  std::optional<ConnectionId> open_;
  bool lost_ = false;
  std::string why_;
  std::deque<wire::Message> inbox_;
  std::optional<wire::Hello> greeting_;
  std::optional<wire::SignerStatus> first_;
  std::function<void(const wire::Message&)> heard_;
};

// Connects as `caller` and sends `frames` and a ping. True when the signer closes the connection
// without answering the ping. Preflight: no handshake was completed, so nothing was sent.
[[nodiscard]] Result<bool> closes_connection(runtime::EventLoop& loop, const Files& files,
                                             const runtime::TlsIdentity& caller,
                                             const std::vector<Bytes>& frames);

}  // namespace roulette::chaos::cluster::conform
