// The duties of daemon_host.h, by their numbers in docs/internals/architecture.md. Order of a
// batch:
//   frames, requests and answers are stepped one by one, and their effects done -> what they
//   recorded is written -> the timer is set.
// (1) and (11) are DaemonProcess's and KillPoints'; (5) and (6) stand at each effect's perform().
#include "common/runtime/daemon_host.h"

#include <unistd.h>

#include "common/wire/codec.h"

namespace roulette::runtime {
namespace {

constexpr Duration kTick = seconds(1);              // `limits` events (docs/reference/records.md)
constexpr Duration kFlushPoll = microseconds(500);  // while draining: has the kernel taken it all?

std::string protocol_text(std::uint16_t major, std::uint16_t minor) {
  return std::to_string(major) + "." + std::to_string(minor);
}

}  // namespace

DaemonHost::DaemonHost(DaemonProcess& process, const DaemonSettings& settings)
    : process_(process),
      settings_(settings),
      deadline_timer_(process.loop, [this] { hear(wire::DeadlineReached{}); }),
      drain_timer_(process.loop, [this] { stop(0, false); }),
      tick_timer_(process.loop, [this] { tick(); }),
      flush_timer_(process.loop, [this] { finish_when_sent(); }) {
  process_.points().attach(process_.loop);
  process_.on_terminate = [this] { begin_shutdown(); };
}

DaemonHost::~DaemonHost() {
  process_.on_terminate = {};
  process_.loop.set_batch_hook({});
}

// ---- links ----

Status DaemonHost::open_links(HttpServer::Options http) {
  if (auto opened = open_transport(); !opened) return opened;
  if (auto opened = open_http(std::move(http)); !opened) return opened;
  process_.loop.set_batch_hook([this] { end_of_batch(); });
  tick_timer_.arm(now() + kTick);
  return {};
}

Status DaemonHost::open_transport() {
  TlsTransport::Options options;
  options.identity = {settings_.cluster_id, settings_.name, settings_.ca, settings_.certificate,
                      settings_.key};
  // Coordinators call everybody; replicas of the ledger call each other.
  options.accepts = [self = settings_.name](ProcessName caller) {
    const bool replicas = caller.role == Role::Ledger && self.role == Role::Ledger;
    return caller != self && (caller.role == Role::Coordinator || replicas);
  };
  options.callbacks.on_connected = [this](ConnectionId id, ProcessName name) {
    on_connected(id, name);
  };
  options.callbacks.on_frame = [this](ConnectionId id, ByteSpan payload) { on_frame(id, payload); };
  options.callbacks.on_lost = [this](ConnectionId id, ProcessName, const std::string&) {
    on_lost(id);
  };
  options.gathers = true;
  options.points = &process_.points();
  options.metrics = &metrics().registry();
  auto traffic = Traffic::open(settings_.folder / "traffic");
  if (!traffic) return traffic.error();
  traffic_ = std::move(traffic).value();
  options.traffic = traffic_.get();
  auto transport = TlsTransport::create(process_.loop, std::move(options));
  if (!transport) return transport.error();
  transport_ = std::move(transport).value();
  const auto port = transport_->listen(settings_.listen.host, settings_.listen.port);
  if (!port) return port.error();
  process_.points().event("listening", "tls " + std::to_string(*port));
  for (const auto& [peer, address] : settings_.peers) {
    // One connection a pair: of one role the higher number calls.
    if (peer.role == settings_.name.role && peer.index > settings_.name.index) continue;
    transport_->connect(peer, address.host, address.port);
  }
  return {};
}

Status DaemonHost::open_http(HttpServer::Options options) {
  options.handler = [this](const HttpRequest& request, const HttpResponder& respond) {
    on_http(request, respond);
  };
  options.metrics = &metrics().registry();
  http_ = std::make_unique<HttpServer>(process_.loop, std::move(options));
  const auto port = http_->listen(settings_.http.host, settings_.http.port);
  if (!port) return port.error();
  process_.points().event("listening", "http " + std::to_string(*port));
  return {};
}

// ---- peers: (8), (9) ----

void DaemonHost::on_connected(ConnectionId id, ProcessName name) {
  peers_.emplace(id, Peer{name});
  send(id, wire::Hello{wire::kProtocolMajor, wire::kProtocolMinor, settings_.name, process_.boot});
}

void DaemonHost::on_frame(ConnectionId id, ByteSpan payload) {
  const auto found = peers_.find(id);
  if (found == peers_.end()) return;
  Peer& peer = found->second;
  auto message = wire::decode_message(payload);
  if (!message) return close(id, "malformed", "malformed message: " + message.error().message);
  if (const auto* hello = std::get_if<wire::Hello>(&*message)) return on_hello(id, peer, *hello);
  if (!peer.greeted) return close(id, "before_greeting", "a message before the greeting");
  if (!wire::may_send(peer.name.role, *message, settings_.name.role)) return metrics().misrouted();
  metrics().message(wire::message_name(*message));
  hear(wire::MessageReceived{id, std::move(message).value()});
}

void DaemonHost::on_hello(ConnectionId id, Peer& peer, const wire::Hello& hello) {
  if (peer.greeted) return close(id, "greeting", "second greeting");
  if (hello.name != peer.name)
    return close(id, "greeting", "the greeting's name is not the certificate's");
  if (hello.major != wire::kProtocolMajor) return refuse_version(id, hello);
  incompatible_.erase(peer.name);
  peer.greeted = true;
  hear(wire::PeerConnected{id, peer.name, hello.boot});
}

// The two connect again until one is upgraded, so only the first refusal is logged.
void DaemonHost::refuse_version(ConnectionId id, const wire::Hello& hello) {
  const std::string version = protocol_text(hello.major, hello.minor);
  if (std::exchange(incompatible_[hello.name], version) != version) {
    process_.say("refusing " + hello.name.text() + ": it speaks protocol " + version +
                 ", and this " + role_name(settings_.name.role) + " speaks " +
                 protocol_text(wire::kProtocolMajor, wire::kProtocolMinor) +
                 "; upgrade the older one (docs/cluster/deploying.md#upgrade)");
    log().write("peer_incompatible",
                EventFields().add("peer", hello.name.text()).add("protocol", version));
  }
  metrics().dropped("greeting");
  transport_->close(id, "protocol " + version);
}

void DaemonHost::on_lost(ConnectionId id) {
  const auto peer = peers_.find(id);
  if (peer == peers_.end()) return;
  const bool known = peer->second.greeted;
  peers_.erase(peer);
  if (known) hear(wire::PeerLost{id});
}

const ProcessName* DaemonHost::peer(ConnectionId connection) const {
  const auto found = peers_.find(connection);
  return found == peers_.end() ? nullptr : &found->second.name;
}

void DaemonHost::send(ConnectionId connection, const wire::Message& message,
                      std::string_view subject) {
  if (peers_.contains(connection))
    transport_->send(connection, wire::encode_message(message), subject);
}

void DaemonHost::close(ConnectionId connection, const char* counted_as, const std::string& reason) {
  const ProcessName* name = peer(connection);
  if (name == nullptr) return;
  metrics().dropped(counted_as);
  process_.say("closing " + name->text() + ": " + reason);
  transport_->close(connection, reason);
}

// ---- the machine's time and records ----

void DaemonHost::end_of_batch() {
  // What is due behind these events costs no timer and no awakening.
  if (const auto due = next_deadline(); due && *due <= now()) hear(wire::DeadlineReached{});
  end_batch();  // (4)
  if (const auto deadline = next_deadline())
    deadline_timer_.arm(*deadline);  // (7)
  else
    deadline_timer_.cancel();
  if (drained_) finish_when_sent();
}

void DaemonHost::disk_failed(const std::string& what, const Error& error) {
  process_.say(what + ": " + error.message);
  ::_exit(error.kind == ErrorKind::Corrupt ? kLookAtItExitCode : process_.disk_failed_code);
}

// ---- readiness ----

void DaemonHost::perform(const wire::ReadinessChanged& effect) {
  show_readiness(effect.ready ? "" : effect.reason);
}

void DaemonHost::show_readiness(const std::string& why_not, EventFields fields) {
  why_not_ready_ = why_not;
  log().write(why_not.empty() ? "ready" : "not_ready", fields.add("reason", why_not));
  if (!why_not.empty()) return process_.points().not_ready(why_not);
  begin_announcement();
  process_.points().ready("{}");
}

void DaemonHost::begin_announcement() {
  if (std::exchange(announced_, true)) return;
  announcing_ = true;
  announce(PointEffect::Restore, "first_announcement", PointWhen::Before);
}

void DaemonHost::end_announcement() {
  if (std::exchange(announcing_, false))
    announce(PointEffect::Restore, "first_announcement", PointWhen::After);
}

// ---- stop: (10) ----

int DaemonHost::run() {
  process_.loop.run();
  log().write("limits", metrics().limits());
  log().write("stopped", EventFields().add("drained", stopped_drained_));
  // The deadline passed: leave as after SIGKILL, which is as safe.
  if (exit_code_ == 0 && !stopped_drained_) ::_exit(kForcedStopExitCode);
  return exit_code_;
}

void DaemonHost::begin_shutdown() {
  if (std::exchange(draining_, true)) return;
  log().write("shutdown_started");
  process_.points().event("shutdown_started");
  transport_->stop_listening();
  drain_timer_.arm(now() + settings_.drain);
  hear(wire::ShutdownRequested{});
}

// Drained means that the machine owes nothing; the kernel must have taken it, too.
void DaemonHost::finish_when_sent() {
  if (transport_->unsent_bytes() != 0 || http_->requests_in_flight() != 0) {
    if (!flush_timer_.armed()) flush_timer_.arm(now() + kFlushPoll);
    return;
  }
  if (stopped_drained_) return;
  end_of_drain();
  stop(0, true);
}

void DaemonHost::stop(int exit_code, bool drained) {
  if (exit_code_ == 0) exit_code_ = exit_code;
  stopped_drained_ = drained;
  process_.loop.stop();
}

// ---- to be looked at ----

void DaemonHost::tick() {
  log().write("limits", metrics().limits());
  every_second();
  tick_timer_.arm(now() + kTick);
}

void DaemonHost::on_http(const HttpRequest& request, const HttpResponder& respond) {
  answer_probe(request, respond);
}

void DaemonHost::answer_probe(const HttpRequest& request, const HttpResponder& respond) {
  const bool ready = why_not_ready_.empty();
  if (request.method != "GET") return respond({.status = 405, .body = R"({"error":"GET only"})"});
  if (request.path == "/healthz") return respond({.body = R"({"status":"ok"})"});
  if (request.path == "/metrics")
    return respond({.content_type = "text/plain; version=0.0.4", .body = figures()});
  if (request.path != "/readyz")
    return respond({.status = 404, .body = R"({"error":"not found"})"});
  std::string reasons;
  if (!ready) append_json_string(reasons, why_not_ready_);
  EventFields fields;
  fields.add("ready", ready).add_json("reasons", "[" + reasons + "]");
  EventFields incompatible;
  for (const auto& [name, version] : incompatible_) incompatible.add(name.text(), version);
  if (!incompatible_.empty()) fields.add_json("incompatible", incompatible.object());
  add_state(fields);
  respond({.status = ready ? 200 : 503, .body = fields.object()});
}

}  // namespace roulette::runtime
