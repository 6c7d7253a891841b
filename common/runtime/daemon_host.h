// The one host of the three daemons' machines. docs/internals/architecture.md lists a host's
// duties; numbers in brackets are theirs.
//
// Invariant: one event at a time, on one thread; effects in the order of the machine; what a batch
// of events recorded is durable before anything that waits for it leaves; a machine hears only of
// peers whose greeting fitted and only what their role may send. It decides nothing that a machine
// could decide (rule pure-machines); what a daemon alone has (its records, its effects, its own
// HTTP resources) stays in its app folder.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>

#include "common/runtime/daemon_metrics.h"
#include "common/runtime/daemon_process.h"
#include "common/runtime/http_server.h"
#include "common/runtime/tls_transport.h"
#include "common/runtime/traffic.h"
#include "common/wire/host_events.h"

namespace roulette::runtime {

inline constexpr int kLookAtItExitCode = 70;  // diverged or damaged: a restart does not fix it

class DaemonHost {
 public:
  DaemonHost(const DaemonHost&) = delete;
  DaemonHost& operator=(const DaemonHost&) = delete;
  // Serves until it is asked to stop; returns the process's exit code.
  [[nodiscard]] int run();

 protected:
  // Both outlive the host.
  DaemonHost(DaemonProcess& process, const DaemonSettings& settings);
  virtual ~DaemonHost();

  // Listeners, and calls to peers: when the machine stands. Of `http` the daemon sets its bounds.
  [[nodiscard]] Status open_links(HttpServer::Options http = {});

  // ---- the machine ----
  virtual void hear(wire::HostEvent event) = 0;
  [[nodiscard]] virtual std::optional<Instant> next_deadline() const = 0;

  // ---- what a daemon adds ----
  [[nodiscard]] virtual DaemonMetrics& metrics() = 0;
  [[nodiscard]] virtual std::string figures() = 0;  // the text of /metrics
  virtual void end_batch() = 0;   // (4): its records, in one transaction; then what waited
  virtual void end_of_drain() {}  // nothing is in flight any more, and all was sent
  virtual void every_second() {}
  virtual void add_state(EventFields&) const {}  // to the answer of /readyz
  virtual void on_http(const HttpRequest& request,
                       const HttpResponder& respond);  // default: answer_probe()
  void answer_probe(const HttpRequest& request, const HttpResponder& respond);

  // ---- effects that all machines have ----
  void perform(const wire::ReadinessChanged& effect);
  void perform(const wire::Drained&) { drained_ = true; }
  // Nothing when it is gone.
  [[nodiscard]] const ProcessName* peer(ConnectionId connection) const;
  void send(ConnectionId connection, const wire::Message& message, std::string_view subject = {});
  void close(ConnectionId connection, const char* counted_as, const std::string& reason);
  // Empty: it serves. Tells the log, then the tool.
  void show_readiness(const std::string& why_not, EventFields fields = {});
  // The last points of a start: around what tells others of it first, and all that leaves with it.
  void begin_announcement();
  void end_announcement();
  void stop(int exit_code, bool drained);
  // A daemon that cannot write its records dies rather than go on: nothing of the batch has left.
  [[noreturn]] void disk_failed(const std::string& what, const Error& error);

  [[nodiscard]] const std::string& why_not_ready() const { return why_not_ready_; }
  [[nodiscard]] bool draining() const { return draining_; }
  [[nodiscard]] Instant now() const { return process_.loop.now(); }
  [[nodiscard]] EventLog& log() { return process_.log(); }
  void announce(PointEffect effect, std::string_view subject, PointWhen when) {
    process_.points().announce(effect, subject, when);
  }

  DaemonProcess& process_;

 private:
  struct Peer {
    ProcessName name;
    bool greeted = false;
  };

  [[nodiscard]] Status open_transport();
  [[nodiscard]] Status open_http(HttpServer::Options options);
  void on_connected(ConnectionId id, ProcessName name);
  void on_frame(ConnectionId id, ByteSpan payload);
  void on_hello(ConnectionId id, Peer& peer, const wire::Hello& hello);
  void refuse_version(ConnectionId id, const wire::Hello& hello);
  void on_lost(ConnectionId id);
  void end_of_batch();
  void begin_shutdown();
  void finish_when_sent();
  void tick();

  const DaemonSettings& settings_;
  std::unique_ptr<Traffic> traffic_;
  std::unique_ptr<TlsTransport> transport_;
  std::unique_ptr<HttpServer> http_;
  Timer deadline_timer_;
  Timer drain_timer_;
  Timer tick_timer_;
  Timer flush_timer_;
  std::map<ConnectionId, Peer> peers_;
  std::map<ProcessName, std::string> incompatible_;  // the protocol of their last, refused Hello
  std::string why_not_ready_ = "starting";
  bool announced_ = false;
  bool announcing_ = false;
  bool draining_ = false;
  bool drained_ = false;
  bool stopped_drained_ = false;
  int exit_code_ = 0;
};

// The host with its machine. `Daemon` says how each effect is done: perform(), for each kind.
template <class Daemon, class Machine, class Event, class Effects>
class MachineHost : public DaemonHost {
 protected:
  MachineHost(DaemonProcess& process, const DaemonSettings& settings)
      : DaemonHost(process, settings) {}

  void step(const Event& event) {
    Effects effects = decide(event);
    execute(effects);
  }
  [[nodiscard]] Effects decide(const Event& event) {  // (2)
    Effects effects;
    machine_->step(now(), event, process_.entropy, effects);
    return effects;
  }
  void execute(Effects& effects) {  // (3)
    const auto carry_out = [this](auto& effect) { static_cast<Daemon*>(this)->perform(effect); };
    for (auto& effect : effects) std::visit(carry_out, effect);
    end_announcement();
  }
  void hear(wire::HostEvent event) override {
    std::visit([this](auto& happened) { step(std::move(happened)); }, event);
  }
  [[nodiscard]] std::optional<Instant> next_deadline() const final {
    return machine_->next_deadline();
  }

  std::unique_ptr<Machine> machine_;
};

}  // namespace roulette::runtime
