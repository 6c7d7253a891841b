// The agent's service "carry": see inside.h.
//
// Invariant: a carried connection leaves from the agent's own network namespace. So it outlives
// every part, and no tap's redirect applies to it.
#include <cerrno>
#include <map>
#include <optional>
#include <utility>

#include <netinet/in.h>
#include <poll.h>

#include "chaos/tap/tap_address.h"
#include "chaos/tap/tap_sockets.h"
#include "chaos/targets/system/carry/connection_watch.h"
#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/carry/name_view.h"
#include "chaos/targets/system/carry/relay.h"
#include "chaos/targets/system/off_loop.h"
#include "common/base/json_text.h"

namespace roulette::chaos::targets {
namespace {

// A network fault spares what a pod's own node sends with 64, which are the kubelet's probes.
constexpr int kCarriedHopLimit = 63;
constexpr Duration kNameViewLifetime = seconds(5);  // it keeps a namespace alive

// On the relay's thread: the connections of the run, from their beginning.
class CarriedConnections {
 public:
  explicit CarriedConnections(agent::Session& session)
      : session_(session), relay_([this](const json& message) { emit(message); }) {
    relay_.start([] {});
  }

  void post(const std::string& operation, const json& arguments) {
    if (operation == "ping") return relay_.post([this] { emit({{"pong", true}}); });
    const auto id = arguments.at("stream").get<Relay::Id>();
    if (operation == "stream") return relay_.post([this, id, arguments] { hear(id, arguments); });
    relay_.post([this, id, address = arguments.at("address").get<std::string>(),
                 port = arguments.at("port").get<std::uint16_t>()] {
      if (const int error = connect(id, address, port)) emit({{"stream", id}, {"error", error}});
    });
  }

 private:
  void emit(const json& event) { session_.emit(kCarryService, event); }

  // 0, or an errno.
  int connect(Relay::Id id, const std::string& address, std::uint16_t port) {
    const std::optional<tap::SocketAddress> to = tap::ip_address(address, port);
    if (!to || !is_routed_address(address) || connecting_.contains(id)) return EINVAL;
    if (connecting_.size() + relay_.size() >= most_) return EMFILE;
    const bool four = to->storage.ss_family == AF_INET;
    runtime::Descriptor made(
        ::socket(to->storage.ss_family, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!made ||
        ::setsockopt(made.get(), four ? IPPROTO_IP : IPPROTO_IPV6,
                     four ? IP_TTL : IPV6_UNICAST_HOPS, &kCarriedHopLimit, sizeof(int)) != 0 ||
        (::connect(made.get(), to->get(), to->size()) != 0 && errno != EINPROGRESS))
      return errno;
    tap::send_at_once(made.get());
    relay_.when(made.get(), POLLOUT, [this, id] { on_connected(id); });
    connecting_[id] = std::move(made);
    return 0;
  }

  void on_connected(Relay::Id id) {
    runtime::Descriptor socket = std::move(connecting_.extract(id).mapped());
    int error = 0;
    socklen_t size = sizeof error;
    if (::getsockopt(socket.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
    emit({{"stream", id}, {"error", error}});
    if (error == 0) relay_.carry(id, std::move(socket));
  }

  // The only message for a connection that is not established yet is that the run gives it up.
  void hear(Relay::Id id, const json& message) {
    if (const auto given_up = connecting_.extract(id)) relay_.forget(given_up.mapped().get());
    relay_.hear(message);
  }

  agent::Session& session_;
  const std::size_t most_ = tap::room_for_links();
  std::map<Relay::Id, runtime::Descriptor> connecting_;
  Relay relay_;  // last: its thread uses the others
};

class CarryService final : public agent::Service {
 public:
  explicit CarryService(agent::Session& session)
      : session_(session), expiry_(session.loop(), [this] { views_.clear(); }) {}

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    if (operation == "resolve") return resolve(arguments, reply);
    if (operation == "watch") return reply(watch(key_of_watch(arguments)));
    if (operation == "seen") return reply(seen(key_of_watch(arguments)));
    if (operation != "connect" && operation != "stream" && operation != "ping")
      return reply(Error{ErrorKind::Refused, "unknown operation " + operation});
    if (!connections_) connections_.emplace(session_);
    connections_->post(operation, arguments);
    reply(json::object());
  }

 private:
  struct Lookup {
    std::string pod_uid, host, full_name;
    std::shared_ptr<const NameView> view;
    Result<ResolvedName> found = Error{};

    void run() {
      if (!view) {
        Result<NameView> opened = NameView::open(pod_uid);
        if (!opened) found = opened.error();
        if (!opened) return;
        view = std::make_shared<const NameView>(std::move(opened).value());
      }
      found = view->resolve(host, full_name);
    }
  };

  void resolve(const json& arguments, const Reply& reply) {
    const auto lookup = std::make_shared<Lookup>(
        Lookup{arguments.at("pod_uid"), arguments.at("host"), arguments.at("full_name"), nullptr});
    lookup->view = views_[lookup->pod_uid];
    const bool opens_view = lookup->view == nullptr;
    off_loop_.run([lookup] { lookup->run(); },
                  [this, lookup, opens_view, reply] {
                    if (opens_view) views_[lookup->pod_uid] = lookup->view;
                    if (!expiry_.armed()) expiry_.arm(session_.loop().now() + kNameViewLifetime);
                    const Result<ResolvedName>& found = lookup->found;
                    reply(found ? Result<json>(json(*found)) : found.error());
                  });
  }

  using WatchKey = std::pair<std::string, bool>;
  static WatchKey key_of_watch(const json& arguments) {
    return {arguments.at("pod_uid").text(), arguments.value("only_openings", false)};
  }

  Result<json> watch(const WatchKey& key) {
    Result<ConnectionWatch> begun = ConnectionWatch::begin(session_, key.first, key.second);
    if (!begun) return begun.error();
    watches_.insert_or_assign(key, std::move(begun).value());
    return json::object();
  }

  Result<json> seen(const WatchKey& key) {
    const auto ended = watches_.extract(key);
    if (!ended) return Error{ErrorKind::Refused, "its connections were not watched"};
    const Result<SeenConnections> connections = ended.mapped().seen();
    return connections ? Result<json>(json(*connections)) : connections.error();
  }

  agent::Session& session_;
  std::map<std::string, std::shared_ptr<const NameView>> views_;  // by `pod_uid`
  std::map<WatchKey, ConnectionWatch> watches_;
  runtime::Timer expiry_;
  OffLoop off_loop_{session_.loop()};
  std::optional<CarriedConnections> connections_;
};

}  // namespace

std::unique_ptr<agent::Service> carry_service(agent::Session& session) {
  return std::make_unique<CarryService>(session);
}

}  // namespace roulette::chaos::targets
