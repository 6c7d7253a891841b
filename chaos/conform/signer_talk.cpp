// See signer_talk.h.
#include "chaos/conform/signer_talk.h"

#include <algorithm>
#include <utility>

#include "common/runtime/process.h"
#include "common/runtime/tls_transport.h"
#include "common/wire/codec.h"

namespace roulette::chaos::conform {

struct SignerTalk::State {
  runtime::EventLoop& loop;
  std::unique_ptr<runtime::TlsTransport> transport;
  std::optional<ConnectionId> open;
  bool lost = false;
  std::string why;
  std::deque<wire::Message> inbox;
  std::optional<wire::Hello> greeting;
  std::optional<wire::SignerStatus> first;
  std::function<void(const wire::Message&)> heard;

  explicit State(runtime::EventLoop& l) : loop(l) {}

  void take(ByteSpan payload) {
    auto message = wire::decode_message(payload);
    if (!message) {
      why = message.error().message;
      return transport->close(*open, why);
    }
    if (auto* hello = std::get_if<wire::Hello>(&*message)) {
      greeting = *hello;
      return;
    }
    if (heard) heard(*message);
    inbox.push_back(std::move(*message));
  }
};

SignerTalk::SignerTalk(std::unique_ptr<State> state) : state_(std::move(state)) {}
SignerTalk::~SignerTalk() = default;

Result<std::unique_ptr<SignerTalk>> SignerTalk::open(runtime::EventLoop& loop, const Files& files,
                                                     const runtime::TlsIdentity& caller,
                                                     Duration patience,
                                                     const std::function<bool()>& give_up) {
  auto state = std::make_unique<State>(loop);
  State* s = state.get();
  const ProcessName self = caller.self;
  runtime::KernelEntropy entropy;
  const BootId boot = runtime::draw_boot_id(entropy);
  runtime::TlsTransport::Options options;
  options.identity = caller;
  options.accepts = [](ProcessName peer) { return peer.role == Role::Signer; };
  options.callbacks.on_connected = [s, self, boot](ConnectionId id, ProcessName) {
    s->open = id;
    s->transport->send(id, wire::encode_message(wire::Hello{wire::kProtocolMajor,
                                                            wire::kProtocolMinor, self, boot}));
  };
  options.callbacks.on_frame = [s](ConnectionId, ByteSpan payload) { s->take(payload); };
  options.callbacks.on_lost = [s](ConnectionId, ProcessName peer, const std::string& reason) {
    if (s->why.empty() || !s->first) s->why = reason;
    s->open.reset();
    if (!s->first) return;  // one that is starting: it is called again
    s->transport->stop_connecting(peer);
    s->lost = true;
  };
  auto transport = runtime::TlsTransport::create(loop, std::move(options));
  if (!transport) return transport.error();
  s->transport = std::move(transport).value();
  s->transport->connect({Role::Signer, 0}, files.host, files.port);
  std::unique_ptr<SignerTalk> talk(new SignerTalk(std::move(state)));
  [[maybe_unused]] const bool heard = loop.run_until(
      [&] { return s->lost || !s->inbox.empty() || (give_up && give_up()); }, patience);
  const auto* status =
      s->inbox.empty() ? nullptr : std::get_if<wire::SignerStatus>(&s->inbox.front());
  if (status == nullptr || !s->greeting)
    return Error{ErrorKind::Preflight,
                 "the signer at " + files.host + ":" + std::to_string(files.port) +
                     (s->open ? " does not greet and tell its status" : " cannot be reached") +
                     (s->why.empty() ? "" : ": " + s->why)};
  s->first = *status;
  s->inbox.pop_front();
  return talk;
}

void SignerTalk::send(const wire::Message& message) {
  if (state_->open) state_->transport->send(*state_->open, wire::encode_message(message));
}

std::optional<wire::Message> SignerTalk::next() {
  State& s = *state_;
  [[maybe_unused]] const bool there =
      s.loop.run_until([&s] { return s.lost || !s.inbox.empty(); }, kPatience);
  if (s.inbox.empty()) return std::nullopt;
  wire::Message message = std::move(s.inbox.front());
  s.inbox.pop_front();
  return message;
}

std::optional<wire::Message> SignerTalk::answer() {
  const Instant deadline = state_->loop.now() + kPatience;
  while (state_->loop.now() < deadline) {
    auto message = next();
    if (!message || !std::holds_alternative<wire::SignerStatus>(*message)) return message;
  }
  return std::nullopt;
}

bool SignerTalk::answered() const {
  return state_->lost || std::ranges::any_of(state_->inbox, [](const wire::Message& message) {
           return !std::holds_alternative<wire::SignerStatus>(message);
         });
}

const wire::Hello& SignerTalk::greeting() const {
  return *state_->greeting;
}
const wire::SignerStatus& SignerTalk::status() const {
  return *state_->first;
}
bool SignerTalk::lost() const {
  return state_->lost;
}

void SignerTalk::on_message(std::function<void(const wire::Message&)> heard) {
  state_->heard = std::move(heard);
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
  [[maybe_unused]] const bool over = loop.run_until([&] { return closed || served; }, kPatience);
  if (!connected) return Error{ErrorKind::Preflight, "no TLS handshake with it was completed"};
  return closed && !served;
}

}  // namespace roulette::chaos::conform
