// The daemons' host with a machine that only remembers what it heard. What a signer, a coordinator
// and a replica add to it is tested live.
#include <arpa/inet.h>
#include <netinet/in.h>

#include <catch2/catch.hpp>
#include <fstream>
#include <map>
#include <string>
#include <vector>

#include "common/runtime/certificates.h"
#include "common/runtime/daemon_host.h"
#include "common/wire/codec.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::runtime {
namespace {

using test::Child;
using test::ControlChannel;
using test::TemporaryFolder;

constexpr ProcessName kReplica{Role::Ledger, 0};
constexpr ProcessName kCaller{Role::Coordinator, 0};
constexpr Duration kDaemonTimeout = seconds(20);
constexpr DaemonProgram kProgram{.name = "roulette-ledger", .version = "1"};

struct Recorded {
  std::string what;
};
using Effects = std::vector<std::variant<Recorded, wire::ReadinessChanged, wire::Drained>>;

struct Rememberer {
  std::vector<std::string> heard;
  std::optional<Instant> due;
  bool drains = true;

  void step(Instant now, const wire::HostEvent& event, EntropySource&, Effects& out) {
    static constexpr const char* kNames[] = {"connected", "lost", "", "shutdown", "deadline"};
    std::string what = kNames[event.index()];
    if (const auto* received = std::get_if<wire::MessageReceived>(&event))
      what = wire::message_name(received->message);
    if (what == "deadline" && due && *due <= now) due.reset();
    heard.push_back(what);
    out.emplace_back(Recorded{what});
    if (what == "shutdown" && drains) out.emplace_back(wire::Drained{});
  }
  [[nodiscard]] std::optional<Instant> next_deadline() const { return due; }
};

struct Figures final : DaemonMetrics {
  explicit Figures(Metrics& registry) : DaemonMetrics(Role::Ledger, registry) {}
  [[nodiscard]] EventFields limits() const override { return {}; }
};

class Host final : public MachineHost<Host, Rememberer, wire::HostEvent, Effects> {
 public:
  Host(DaemonProcess& process, const DaemonSettings& settings)
      : MachineHost(process, settings), figures_(process.metrics) {
    machine_ = std::make_unique<Rememberer>();
    const Status opened = open_links();
    INFO((opened ? "" : opened.error().message));
    REQUIRE(opened.ok());
  }
  [[nodiscard]] Rememberer& machine() { return *machine_; }
  [[nodiscard]] double dropped(const char* why) {
    return figures_.registry().counter("roulette_ledger_dropped_total", "", {{"why", why}}).value();
  }
  std::vector<std::vector<std::string>> batches;

 private:
  friend MachineHost;
  using DaemonHost::perform;
  void perform(const Recorded& effect) { unwritten_.push_back(effect.what); }
  void end_batch() override {
    if (!unwritten_.empty()) batches.push_back(std::exchange(unwritten_, {}));
  }
  [[nodiscard]] DaemonMetrics& metrics() override { return figures_; }
  [[nodiscard]] std::string figures() override { return figures_.registry().text(); }

  Figures figures_;
  std::vector<std::string> unwritten_;
};

// A replica's folder and certificates, and what a daemon's main() does with them.
struct Place {
  Place() {
    auto authority = ClusterAuthority::create("c1");
    REQUIRE(authority.ok());
    REQUIRE(authority->write_certificate(folder.path()).ok());
    for (const ProcessName name : {kReplica, kCaller})
      REQUIRE(authority->issue_into(folder.path(), name).ok());
    settings.cluster_id = "c1";
    settings.name = kReplica;
    settings.listen = settings.http = {"127.0.0.1", 0};
    settings.folder = folder / "ledger-0";
    settings.ca = folder / "ca.pem";
    settings.certificate = folder / "ledger-0.pem";
    settings.key = folder / "ledger-0.key";
    settings.drain = seconds(20);
  }
  std::unique_ptr<DaemonProcess> begin(std::optional<int> control_fd = {}) {
    DaemonArguments arguments;
    arguments.control_fd = control_fd;
    auto process = DaemonProcess::begin(kProgram, arguments, settings, Hygiene{});
    INFO((process ? "" : process.error().message));
    REQUIRE(process.ok());
    return std::move(process).value();
  }
  TemporaryFolder folder;
  DaemonSettings settings;
};

// A coordinator that says what the test wants, and nothing by itself.
struct Caller {
  Caller(Place& place, EventLoop& loop, ControlChannel& channel) {
    TlsTransport::Options options;
    options.identity = {"c1", kCaller, place.folder / "ca.pem", place.folder / "coordinator-0.pem",
                        place.folder / "coordinator-0.key"};
    options.accepts = [](ProcessName) { return false; };
    options.callbacks.on_connected = [this](ConnectionId id, ProcessName) { connection = id; };
    options.callbacks.on_frame = [this](ConnectionId, ByteSpan) { ++frames; };
    options.callbacks.on_lost = [this](ConnectionId, ProcessName, const std::string&) { ++lost; };
    auto made = TlsTransport::create(loop, std::move(options));
    REQUIRE(made.ok());
    transport = std::move(made).value();
    const std::string line = channel.hear();
    REQUIRE(line.starts_with("event listening tls "));
    transport->connect(kReplica, "127.0.0.1",
                       static_cast<std::uint16_t>(std::stoi(line.substr(20))));
    REQUIRE(loop.run_until([&] { return frames == 1; }, kDaemonTimeout));  // the host's greeting
  }
  void say(const wire::Message& message) {
    REQUIRE(transport->send(connection, wire::encode_message(message)));
  }
  std::unique_ptr<TlsTransport> transport;
  ConnectionId connection;
  int frames = 0;
  int lost = 0;
};

wire::Hello greeting() {
  return {wire::kProtocolMajor, wire::kProtocolMinor, kCaller, BootId{}};
}

TEST_CASE("a machine hears only what a peer's role may send, the rest is dropped and counted") {
  Place place;
  ControlChannel channel;
  const auto process = place.begin(channel.take_process_end());
  Host host(*process, place.settings);
  Caller caller(place, process->loop, channel);
  caller.say(greeting());
  caller.say(wire::SignerPing{1});      // a signer's
  caller.say(wire::LedgerHeartbeat{});  // another replica's
  caller.say(wire::LedgerFollow{});
  std::vector<std::string>& heard = host.machine().heard;
  REQUIRE(process->loop.run_until([&] { return heard.size() >= 2; }, kDaemonTimeout));
  CHECK(heard == std::vector<std::string>{"connected", "follow"});
  CHECK(host.dropped("wrong_role") == 2);
  CHECK(caller.lost == 0);
}

TEST_CASE("a machine never hears of a peer that did not greet as its certificate says") {
  Place place;
  ControlChannel channel;
  const auto process = place.begin(channel.take_process_end());
  Host host(*process, place.settings);
  Caller caller(place, process->loop, channel);
  wire::Hello other = greeting();
  other.name.index = 1;
  const bool silent = GENERATE(true, false);
  caller.say(silent ? wire::Message(wire::LedgerFollow{}) : wire::Message(other));
  REQUIRE(process->loop.run_until([&] { return caller.lost > 0; }, kDaemonTimeout));
  CHECK(host.machine().heard.empty());
  CHECK(host.dropped(silent ? "before_greeting" : "greeting") == 1);
}

TEST_CASE("a peer of another major version is logged once, and is served after its upgrade") {
  Place place;
  ControlChannel channel;
  const auto process = place.begin(channel.take_process_end());
  Host host(*process, place.settings);
  Caller caller(place, process->loop, channel);
  for (const int refused : {1, 2}) {
    caller.say(wire::Hello{1, 7, kCaller, BootId{}});
    REQUIRE(process->loop.run_until([&] { return caller.frames > refused; }, kDaemonTimeout));
    CHECK(caller.lost == refused);
  }
  CHECK(host.machine().heard.empty());
  CHECK(host.dropped("greeting") == 2);
  int logged = 0;
  std::ifstream events(place.settings.event_file());
  for (std::string line; std::getline(events, line);)
    if (line.find(R"("peer":"coordinator-0","protocol":"1.7")") != std::string::npos) ++logged;
  CHECK(logged == 1);
  caller.say(greeting());
  CHECK(process->loop.run_until([&] { return !host.machine().heard.empty(); }, kDaemonTimeout));
}

TEST_CASE("what a batch of events recorded is written at its end, and the timer set behind it") {
  Place place;
  const auto process = place.begin();
  Host host(*process, place.settings);
  host.machine().due = process->loop.now() + milliseconds(1);
  process->loop.post([] {});  // a batch without an event arms the timer
  REQUIRE(process->loop.run_until([&] { return !host.machine().heard.empty(); }, kDaemonTimeout));
  CHECK(host.batches == std::vector<std::vector<std::string>>{{"deadline"}});
  CHECK_FALSE(host.machine().due.has_value());
}

TEST_CASE("a client that is connected when its host goes is counted to the end") {
  Place place;
  ControlChannel channel;
  const auto process = place.begin(channel.take_process_end());
  auto host = std::make_unique<Host>(*process, place.settings);
  (void)channel.hear();  // the port of TLS
  const std::string line = channel.hear();
  REQUIRE(line.starts_with("event listening http "));
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_port = htons(static_cast<std::uint16_t>(std::stoi(line.substr(21))));
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  const int client = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  REQUIRE(::connect(client, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0);
  const Gauge& open = process->metrics.gauge("roulette_http_connections", "");
  CHECK(process->loop.run_until([&] { return open.value() == 1; }, kDaemonTimeout));
  host.reset();
  CHECK(open.value() == 0);
  ::close(client);
}

TEST_CASE("SIGTERM ends a host when its machine owes nothing, or at the end of its patience") {
  const bool drains = GENERATE(true, false);
  Place place;
  if (!drains) place.settings.drain = milliseconds(20);
  Child child([&] {
    const auto process = place.begin();
    Host host(*process, place.settings);
    host.machine().drains = drains;
    process->loop.post([] { ::raise(SIGTERM); });
    return host.run();
  });
  const int status = child.wait();
  REQUIRE(WIFEXITED(status));
  CHECK(WEXITSTATUS(status) == (drains ? 0 : kForcedStopExitCode));
}

TEST_CASE("a daemon's folder has one process, whoever comes second may try again") {
  Place place;
  const auto first = place.begin();
  Child second([&] {
    const auto refused =
        DaemonProcess::begin(kProgram, DaemonArguments{}, place.settings, Hygiene{});
    return refused || refused.error().kind != ErrorKind::Io ? 1 : 0;
  });
  const int status = second.wait();
  CHECK((WIFEXITED(status) && WEXITSTATUS(status) == 0));
}

}  // namespace
}  // namespace roulette::runtime
