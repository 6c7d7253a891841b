// See signer_talk.h.
#include "chaos/cluster/conform/signer_talk.h"

#include <algorithm>
#include <utility>

#include "common/runtime/process.h"
#include "common/wire/codec.h"

namespace roulette::chaos::cluster::conform {

void SignerTalk::take(ByteSpan payload) {
  auto message = wire::decode_message(payload);
  if (!message) {
    why_ = message.error().message;
    return transport_->close(*open_, why_);
  }
  if (auto* hello = std::get_if<wire::Hello>(&*message)) {
    greeting_ = *hello;
    lost_ = lost_ || hello->major != wire::kProtocolMajor;
    return;
  }
  if (heard_) heard_(*message);
  inbox_.push_back(std::move(*message));
}

Result<std::unique_ptr<SignerTalk>> SignerTalk::open(runtime::EventLoop& loop, const Files& files,
                                                     const runtime::TlsIdentity& caller,
                                                     Duration timeout,
                                                     const std::function<bool()>& give_up) {
  auto talk = std::make_unique<SignerTalk>(loop);
  SignerTalk* s = talk.get();
  const ProcessName self = caller.self;
  runtime::KernelEntropy entropy;
  const BootId boot = runtime::draw_boot_id(entropy);
  runtime::TlsTransport::Options options;
  options.identity = caller;
  options.accepts = [](ProcessName peer) { return peer.role == Role::Signer; };
  options.callbacks.on_connected = [s, self, boot](ConnectionId id, ProcessName) {
    s->open_ = id;
    s->transport_->send(id, wire::encode_message(wire::Hello{wire::kProtocolMajor,
                                                             wire::kProtocolMinor, self, boot}));
  };
  options.callbacks.on_frame = [s](ConnectionId, ByteSpan payload) { s->take(payload); };
  options.callbacks.on_lost = [s](ConnectionId, ProcessName peer, const std::string& reason) {
    if (s->why_.empty() || !s->first_) s->why_ = reason;
    s->open_.reset();
    if (!s->first_) return;  // one that is starting: it is called again
    s->transport_->stop_connecting(peer);
    s->lost_ = true;
  };
  auto transport = runtime::TlsTransport::create(loop, std::move(options));
  if (!transport) return transport.error();
  s->transport_ = std::move(transport).value();
  s->transport_->connect({Role::Signer, 0}, files.host, files.port);
  [[maybe_unused]] const bool heard = loop.run_until(
      [&] { return s->lost_ || !s->inbox_.empty() || (give_up && give_up()); }, timeout);
  if (s->greeting_ && s->greeting_->major != wire::kProtocolMajor)
    return Error{ErrorKind::Preflight, "it speaks protocol " + std::to_string(s->greeting_->major) +
                                           ", not " + std::to_string(wire::kProtocolMajor) +
                                           ": see docs/cluster/protocol.md#hello"};
  const auto* status =
      s->inbox_.empty() ? nullptr : std::get_if<wire::SignerStatus>(&s->inbox_.front());
  if (status == nullptr || !s->greeting_)
    return Error{ErrorKind::Preflight,
                 "the signer at " + files.host + ":" + std::to_string(files.port) +
                     (s->open_ ? " does not send its greeting and status" : " cannot be reached") +
                     (s->why_.empty() ? "" : ": " + s->why_),
                 false, s->open_ ? NetworkCause::Other : NetworkCause::Connect};
  s->first_ = *status;
  s->inbox_.pop_front();
  return talk;
}

void SignerTalk::send(const wire::Message& message) {
  if (open_) transport_->send(*open_, wire::encode_message(message));
}

std::optional<wire::Message> SignerTalk::next() {
  [[maybe_unused]] const bool there =
      loop_.run_until([this] { return lost_ || !inbox_.empty(); }, kAnswerTimeout);
  if (inbox_.empty()) return std::nullopt;
  wire::Message message = std::move(inbox_.front());
  inbox_.pop_front();
  return message;
}

std::optional<wire::Message> SignerTalk::answer() {
  const Instant deadline = loop_.now() + kAnswerTimeout;
  while (loop_.now() < deadline) {
    auto message = next();
    if (!message || !std::holds_alternative<wire::SignerStatus>(*message)) return message;
  }
  return std::nullopt;
}

bool SignerTalk::answered() const {
  return lost_ || std::ranges::any_of(inbox_, [](const wire::Message& message) {
           return !std::holds_alternative<wire::SignerStatus>(message);
         });
}

Result<bool> closes_connection(runtime::EventLoop& loop, const Files& files,
                               const runtime::TlsIdentity& caller,
                               const std::vector<Bytes>& frames) {
  constexpr std::uint64_t kPing = 1;
  bool connected = false, closed = false, served = false;
  std::unique_ptr<runtime::TlsTransport> transport;
  runtime::TlsTransport::Options options;
  options.identity = caller;
  options.accepts = [](ProcessName peer) { return peer.role == Role::Signer; };
  // In TLS 1.3 the caller's handshake ends before the signer has looked at its certificate.
  options.callbacks.on_connected = [&](ConnectionId id, ProcessName) {
    connected = true;
    for (const Bytes& frame : frames) transport->send(id, frame);
    transport->send(id, wire::encode_message(wire::SignerPing{kPing}));
  };
  options.callbacks.on_frame = [&](ConnectionId, ByteSpan payload) {
    const auto message = wire::decode_message(payload);
    const auto* status = message ? std::get_if<wire::SignerStatus>(&*message) : nullptr;
    served = served || (status != nullptr && status->number == kPing);
  };
  options.callbacks.on_lost = [&](ConnectionId, ProcessName, const std::string&) { closed = true; };
  auto made = runtime::TlsTransport::create(loop, std::move(options));
  if (!made) return made.error();
  transport = std::move(made).value();
  transport->connect({Role::Signer, 0}, files.host, files.port);
  [[maybe_unused]] const bool over =
      loop.run_until([&] { return closed || served; }, kAnswerTimeout);
  if (!connected) return Error{ErrorKind::Preflight, "no TLS handshake with it was completed"};
  return closed && !served;
}

}  // namespace roulette::chaos::cluster::conform
