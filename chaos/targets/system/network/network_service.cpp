// The agent's service "network": see network_side.h for its operations.
//
// Invariant: a side ends with the agent, because its table has an owner. If the agent hangs, the
// kernel ends it a few seconds after its length has passed.
#include <list>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "chaos/targets/system/network/delay_line.h"
#include "chaos/targets/system/network/echo_probe.h"
#include "chaos/targets/system/network/network_namespace.h"
#include "chaos/targets/system/network/network_side.h"
#include "chaos/targets/system/network/nft_table.h"
#include "chaos/targets/system/network/part_network.h"
#include "common/json/json.h"

namespace roulette::chaos::targets {
namespace {

constexpr Duration kRuleTimeoutMargin = seconds(5);
constexpr Duration kDistanceRenewal = seconds(2);

struct AppliedSide {
  std::unique_ptr<DelayLine> line = {};  // outlives the table that feeds it
  std::unique_ptr<NftTable> table = {};
  bool is_renewed = false;
  Instant expires = {};
  Status health = {};
};

Result<std::set<std::string>> uplink_devices(const NetworkSide& side) {
  std::set<std::string> devices;
  if (side.action != fault::NetworkAction::LoseNode) return devices;
  for (const InterfaceAddress& one : interface_addresses()) {
    if (side.uplinks.contains(canonical_ip(one.address))) devices.insert(one.device);
  }
  if (!devices.empty()) return devices;
  return Error{ErrorKind::Refused, "no device has the address that Kubernetes gives for the node"};
}

class NetworkService final : public agent::Service {
 public:
  explicit NetworkService(agent::Session& session)
      : session_(session), renewal_(session.loop(), [this] { renew(); }) {}

  void handle(const std::string& operation, const json& arguments, const Reply& reply) override {
    if (operation == "identify") return reply(identify());
    if (operation == "prepare") return reply(prepare(arguments.at("pod_uid")));
    if (operation == "apply") return reply(apply(arguments.at("key"), arguments.at("side")));
    if (operation == "remove") return reply(remove(arguments.at("key")));
    if (operation != "probe")
      return reply(Error{ErrorKind::Refused, "unknown operation " + operation});
    if (const Status started = probe(arguments, reply); !started) reply(started.error());
  }

 private:
  static Result<json> identify() {
    const Result<std::string> identity = own_network_identity();
    if (!identity) return identity.error();
    return json{{"identity", *identity}};
  }

  // The rules of a fault that has no peers.
  Result<json> prepare(const std::string& pod_uid) {
    const Result<AppliedSide> trial = applied({.pod_uid = pod_uid});
    if (!trial) return trial.error();
    return json::object();
  }

  Result<json> apply(const std::string& key, const NetworkSide& side) {
    Result<AppliedSide> made = applied(side);
    if (!made) return made.error();
    if (made->is_renewed && !renewal_.armed())
      renewal_.arm(session_.loop().now() + kDistanceRenewal);
    sides_.erase(key);
    sides_.emplace(key, std::move(made).value());
    return json::object();
  }

  Result<AppliedSide> applied(const NetworkSide& side) {
    const Result<runtime::Descriptor> network = network_namespace(side.pod_uid);
    if (!network) return network.error();
    const Result<std::set<std::string>> uplinks = uplink_devices(side);
    if (!uplinks) return uplinks.error();
    const bool delays = side.action == fault::NetworkAction::Delay;
    AppliedSide out{.is_renewed = delays && side.length_us == 0};
    const Duration timeout =
        (out.is_renewed ? kDistanceRenewal : microseconds(side.length_us)) + kRuleTimeoutMargin;
    out.expires = session_.loop().now() + timeout;
    if (delays) {
      auto line = DelayLine::open(network->get(), side, next_mark_);
      if (!line) return line.error();
      out.line = std::move(line).value();
    }
    const Result<std::string> rules = delays ? delaying_rules(side, timeout, out.line->diversions())
                                             : cutting_rules(side, timeout, *uplinks);
    if (!rules) return rules.error();
    auto table = NftTable::create(session_, network->get(), *rules, delays ? "netdev" : "inet");
    if (!table) return table.error();
    out.table = std::move(table).value();
    return out;
  }

  Result<json> remove(const std::string& key) {
    auto found = sides_.extract(key);
    if (!found) return Error{ErrorKind::Refused, "there are no such rules"};
    AppliedSide& side = found.mapped();
    const Result<std::int64_t> packets = side.table->packets(kSystemPacketsCounter);
    side.table.reset();
    if (!side.health) return side.health.error();
    if (session_.loop().now() > side.expires) return Error{ErrorKind::Internal, "they expired"};
    if (!packets) return packets.error();
    if (!side.line) return json{{"packets", *packets}};
    const DelayTally tally = side.line->finish();
    if (tally.lost > 0)
      return Error{ErrorKind::Network, "the delay lost " + std::to_string(tally.lost) + " packets"};
    if (tally.held == 0) return json{{"packets", 0}};
    return json{{"packets", *packets}, {"least_held_us", tally.least_held_us}};
  }

  void renew() {
    constexpr Duration kTimeout = kDistanceRenewal + kRuleTimeoutMargin;
    for (auto& [key, side] : sides_) {
      if (!side.is_renewed || !side.health) continue;
      const Instant now = session_.loop().now();
      const auto renewed = side.table->run(delay_renewal(side.table->name(), kTimeout));
      if (!renewed) side.health = renewed.error();
      if (now > side.expires) side.health = Error{ErrorKind::Internal, "its rules expired"};
      side.expires = now + kTimeout;
    }
    renewal_.arm(session_.loop().now() + kDistanceRenewal);
  }

  Status probe(const json& arguments, const Reply& reply) {
    probes_.remove_if([](const EchoProbe& one) { return one.is_done(); });
    const Result<runtime::Descriptor> network = network_namespace(arguments.at("pod_uid"));
    if (!network) return network.error();
    EchoProbe::Request request{arguments.at("addresses").get<std::vector<std::string>>(),
                               microseconds(arguments.at("wait_us").get<std::int64_t>()),
                               arguments.at("answers").get<std::uint32_t>()};
    const auto done = [reply](const EchoProbe::RoundTrips& seen) { reply(json(seen)); };
    Status started =
        probes_.emplace_back(session_.loop(), std::move(request), done).start(network->get());
    if (!started) probes_.pop_back();
    return started;
  }

  agent::Session& session_;
  std::map<std::string, AppliedSide> sides_;
  std::list<EchoProbe> probes_;
  std::uint32_t next_mark_ = kFirstDelayMark;
  runtime::Timer renewal_;
};

}  // namespace

std::unique_ptr<agent::Service> network_service(agent::Session& session) {
  return std::make_unique<NetworkService>(session);
}

}  // namespace roulette::chaos::targets
