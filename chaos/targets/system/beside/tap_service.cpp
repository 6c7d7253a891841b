// See tap_service.h.
#include "chaos/targets/system/beside/tap_service.h"

#include <algorithm>
#include <future>
#include <map>
#include <thread>
#include <utility>

#include <sys/eventfd.h>
#include <unistd.h>

#include "chaos/base/request/web_address.h"
#include "chaos/tap/tap.h"
#include "chaos/tap/tap_channel.h"
#include "chaos/targets/agent/link.h"
#include "chaos/targets/system/beside/named_server.h"
#include "chaos/targets/system/beside/older_connections.h"
#include "chaos/targets/system/beside/redirect.h"
#include "chaos/targets/system/beside/socket_owner.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "chaos/targets/system/network/nft_table.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

// A tap on a thread of its own, which is in the part's network namespace.
class AgentTap {
 public:
  AgentTap(agent::Session& session, std::string topic)
      : session_(session), topic_(std::move(topic)) {}
  // The rules end first, so that no new connection is refused. Their empty chains end last: without
  // them the kernel translates no address, and a waiting client would never learn of the close.
  ~AgentTap() {
    if (redirect_ && !redirect_->run("flush table " + redirect_->name())) redirect_.reset();
    channel.reset();
    ::eventfd_write(stop_.get(), 1);
    if (thread_.joinable()) thread_.join();
    redirect_.reset();
  }
  AgentTap(const AgentTap&) = delete;
  AgentTap& operator=(const AgentTap&) = delete;

  Status open(const std::string& pod_uid, tap::TapPlace place, bool by_port, const json& stated) {
    Result<runtime::Descriptor> network = network_namespace(pod_uid);
    if (!network) return network.error();
    network_ = std::move(network).value();
    if (!stop_) return network_call_error("cannot start a tap");
    if (tap::has_server_name(place.to) && by_port) {
      place.named_servers = [] { return std::vector<tap::SocketAddress>(); };  // clients choose
    } else if (tap::has_server_name(place.to)) {
      auto named = NamedServer::open(session_.loop(), pod_uid, place.to, place.listen);
      if (!named) return named.error();
      named_ = std::move(named).value();
      place.named_servers = [this] { return named_->addresses(); };
    }
    if (Status started = start_thread(network_.get(), place); !started) return started;
    auto made = tap::local_tap_channel(session_.loop(), place.control);
    if (!made) return made.error();
    channel = std::move(made).value();
    channel->listen({[this](const json& line) { forward(line); },
                     [this](const std::string& why) {
                       forward({{"told", "refused"}, {"why", why}});
                     }});
    if (!place.listen.empty()) return {};
    port_ = AddressParts(place.to).port.value_or(0);
    if (by_port && !stated.is_null()) return follow(stated);
    if (by_port) return redirect_port(place.to.substr(place.to.rfind(':')));
    const std::vector<tap::SocketAddress> servers =
        named_ ? named_->addresses() : tap::server_addresses(place.to).value();
    if (has_connections_to(thread_id_, servers)) {
      if (Status led = redirect(servers, false); !led) return led;
      reset_connections_to(thread_id_, servers);
    }
    if (!named_) return redirect(servers);
    named_->on_change([this] {
      if (const Status moved = redirect(named_->addresses()); !moved)
        forward({{"told", "refused"}, {"why", moved.error().message}});
    });
    return redirect(servers);
  }

  // Takes only the addresses that the run states: see TapGroup::stated_servers().
  Status follow(const json& stated) {
    const auto read = [&](const char* key) {
      std::vector<tap::SocketAddress> out;
      for (const json& ip : stated.at(key)) {
        if (const auto address = tap::ip_address(ip.get<std::string>(), port_))
          out.push_back(*address);
      }
      return out;
    };
    const std::vector<tap::SocketAddress> servers = read("own");
    further_rules_ = unknown_server_rules(servers, read("others"));
    if (!redirect_ && has_connections_to(thread_id_, servers)) {
      if (Status led = redirect(servers, false); !led) return led;
      reset_connections_to(thread_id_, servers);
    }
    return redirect(servers);
  }

  std::unique_ptr<tap::TapChannel> channel;  // null after the lease

 private:
  // The new rules apply before the old ones end.
  Status redirect(const std::vector<tap::SocketAddress>& servers, bool resets_older = true) {
    auto table =
        NftTable::create(session_, network_.get(),
                         redirect_rules(servers, listeners_, resets_older) + further_rules_);
    if (!table) return table.error();
    redirect_ = std::move(table).value();
    for (const tap::SocketAddress& server : servers) {
      if (std::ranges::count(addresses_, server.text()) == 0) addresses_.push_back(server.text());
    }
    return {};
  }

  Status redirect_port(const std::string& port) {
    addresses_.push_back(port);
    const std::vector<tap::SocketAddress> older = servers_with_port(thread_id_, port);
    for (const bool resets_older : {false, true}) {
      if (!resets_older && older.empty()) continue;
      auto table = NftTable::create(session_, network_.get(),
                                    port_redirect_rules(port, listeners_, resets_older));
      if (!table) return table.error();
      redirect_ = std::move(table).value();
      if (!resets_older) reset_connections_to(thread_id_, older);
    }
    return {};
  }

  Status start_thread(int network, const tap::TapPlace& place) {
    std::promise<Status> opened;
    std::future<Status> outcome = opened.get_future();
    thread_ = std::thread([this, network, place, report = std::move(opened)]() mutable {
      bool runs = false;
      const Status status = within_network(network, [&]() -> Status {
        const Result<std::unique_ptr<tap::Tap>> tap = tap::Tap::open(place);
        if (!tap) return tap.error();
        addresses_ = listeners_ = (*tap)->addresses();
        thread_id_ = ::gettid();
        runs = true;
        report.set_value({});
        (*tap)->run(stop_.get());
        return {};
      });
      if (!runs) report.set_value(status);
    });
    return outcome.get();
  }

  // The connection waits while its route is reported, so its owner can still be found.
  void forward(json line) {
    if (line.contains("route") && line.at("told") != "lost" && line.at("told") != "replaced") {
      const SocketOwner owner = find_socket_owner(thread_id_, line.at("route").at(0), addresses_);
      line["client_cgroup"] = owner.cgroups;
      line["client_ancestry"] = owner.ancestry;
      line["client_problem"] = owner.problem;
    }
    session_.emit(topic_, line);
  }

  agent::Session& session_;
  std::string topic_;
  runtime::Descriptor stop_{::eventfd(0, EFD_CLOEXEC)};
  runtime::Descriptor network_;
  std::unique_ptr<NamedServer> named_;  // null if `to` is an address
  std::vector<std::string> listeners_;
  std::vector<std::string> addresses_;  // at which clients reach it, or have reached it
  std::uint16_t port_ = 0;              // of the server
  std::string further_rules_;
  pid_t thread_id_ = 0;
  std::thread thread_;
  std::unique_ptr<NftTable> redirect_;
};

class AgentTaps final : public agent::Service {
 public:
  explicit AgentTaps(agent::Session& session) : session_(session) {}

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    const Status done = carry_out(operation, arguments);
    reply(done ? Result<json>(json::object()) : done.error());
  }

 private:
  Status carry_out(const std::string& operation, const json& arguments) {
    const auto id = arguments.at("id").get<std::string>();
    if (operation == "open") return open(id, arguments);
    if (operation == "close") {
      taps_.erase(id);
      return {};
    }
    const auto found = taps_.find(id);
    if (found != taps_.end() && operation == "follow")
      return found->second->follow(arguments.at("servers"));
    if (found == taps_.end() || !found->second->channel)
      return Error{ErrorKind::Refused, "the agent has no such tap"};
    std::unique_ptr<tap::TapChannel>& channel = found->second->channel;
    if (operation == "begin-fault") return channel->begin_fault(arguments.at("order"));
    if (operation == "end-lease")
      channel.reset();
    else if (operation != "order")
      return Error{ErrorKind::Usage, "a tap has no operation '" + operation + "'"};
    else if (!channel->send(arguments.at("order")))
      return Error{ErrorKind::Refused, "it no longer accepts commands"};
    return {};
  }

  Status open(const std::string& id, const json& arguments) {
    tap::TapPlace place{arguments.at("listen"), arguments.at("to"),
                        session_.folder() + "/tap-" + std::to_string(++opened_)};
    place.beside = true;
    place.mark = place.listen.empty() ? kTapMark : 0;
    place.lease = agent::kLease;
    auto tap = std::make_unique<AgentTap>(session_, id);
    Status status = tap->open(arguments.at("pod_uid"), place, arguments.value("by_port", false),
                              arguments.value("servers", json()));
    if (status) taps_[id] = std::move(tap);
    return status;
  }

  agent::Session& session_;
  std::map<std::string, std::unique_ptr<AgentTap>> taps_;
  std::uint64_t opened_ = 0;
};

}  // namespace

std::unique_ptr<agent::Service> tap_service(agent::Session& session) {
  return std::make_unique<AgentTaps>(session);
}

}  // namespace roulette::chaos::targets
