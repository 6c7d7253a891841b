// The node of the run in an experiment file: see own_node.h.
#include <algorithm>
#include <utility>
#include <vector>

#include "chaos/base/request/web_address.h"
#include "chaos/experiment/read_key.h"
#include "chaos/workload/payments/own_node.h"

namespace roulette::chaos::workload::payments {
namespace {

// Stored files and their records depend on these two names.
constexpr char kOwnNodePart[] = "node", kOwnNodeTap[] = "node-rpc";
constexpr std::uint32_t kOwnNodeStartS = 180;  // it first mines the wallet's coins
constexpr std::uint16_t kOwnNodePortDistance = 1000;

std::optional<experiment::HostPort> place_of_rpc(const std::string& rpc) {
  return experiment::split_address(experiment::address_of_url(rpc));
}

std::vector<std::string> own_node_words(const OwnNodePlan& node) {
  std::vector<std::string> words{"sh", "-c", R"(exec "$ROULETTE" "$@")", "sh", "node", node.folder};
  words.insert(words.end(), {"--port=" + std::to_string(node.port), "--wallet=" + node.wallet,
                             "--cookie=" + node.cookie});
  if (node.user.empty()) return words;
  const bool in_file = node.password.from == HeaderValue::From::File;
  words.insert(words.end(),
               {"--user=" + node.user,
                (in_file ? "--password-file=" : "--password-env=") + node.password.value});
  return words;
}

// As read_system() has them: in the order of their names.
template <class Plan>
void insert_by_name(std::vector<Plan>& all, Plan one) {
  const auto place = std::ranges::lower_bound(all, one.name, {}, &Plan::name);
  all.insert(place, std::move(one));
}

}  // namespace

std::string OwnNodePlan::direct_rpc() const {
  const Result<WebAddress> address = parse_web_address(rpc);
  return "http://127.0.0.1:" + std::to_string(port) + (address ? address->rest : "");
}

void complete_short_chain(json& system) {
  if (system.contains(json::json_pointer("/chain/driver"))) return;
  const json parts = system.value("parts", json::object());
  const auto is_local_command = [](const json& part) {
    return part.contains("command") && !part.contains("host");
  };
  if (!parts.empty() && std::all_of(parts.begin(), parts.end(), is_local_command) &&
      !system.contains(json::json_pointer("/chain/rpc")))
    system["chain"].emplace("node", json::object());
  if (!system.contains(json::json_pointer("/chain/node"))) return;
  json& chain = system.at("chain");
  chain.at("node").emplace("folder", "regtest-node");
  chain.emplace("rpc", "http://127.0.0.1:18443");
  chain.emplace("cookie", chain.at("node").at("folder").text() + "/regtest/.cookie");
}

OwnNodePlan read_own_node(const json& system) {
  const json& chain = system.at("chain");
  const json& node = chain.at("node");
  OwnNodePlan out;
  experiment::read_key(chain, "rpc", out.rpc);
  experiment::read_key(chain, "cookie", out.cookie);
  experiment::read_key(node, "folder", out.folder);
  experiment::read_key(node, "wallet", out.wallet);
  experiment::read_key(node, "user", out.user);
  const int port = place_of_rpc(out.rpc).value_or(experiment::HostPort{}).port;
  const int beside = port + kOwnNodePortDistance > UINT16_MAX ? port - kOwnNodePortDistance
                                                              : port + kOwnNodePortDistance;
  out.port = static_cast<std::uint16_t>(node.value("port", beside));
  const json password = node.value("password", json::object());
  out.password = password.contains("file")
                     ? HeaderValue{HeaderValue::From::File, password.value("file", "")}
                     : HeaderValue{HeaderValue::From::Environment, password.value("env", "")};
  return out;
}

std::optional<PlanDefect> own_node_defect(const json& system) {
  const OwnNodePlan node = read_own_node(system);
  if (node.folder.empty()) return PlanDefect{"/chain/node", "missing key 'folder'"};
  const std::optional<experiment::HostPort> place = place_of_rpc(node.rpc);
  if (!parse_web_address(node.rpc) || !node.rpc.starts_with("http://") || !place ||
      (place->host != "localhost" && place->host != "::1" && !place->host.starts_with("127.")))
    return PlanDefect{"/chain/rpc",
                      "the run starts its node on this machine: write http://127.0.0.1:PORT, as "
                      "your service calls it, without a user or a password"};
  if (node.port == place->port)
    return PlanDefect{"/chain/node/port", "a tap has the port of `rpc`: choose another one"};
  if (node.user.empty() != node.password.value.empty())
    return PlanDefect{"/chain/node", "write both `user` and `password`, or neither"};
  for (const std::string& taken :
       {std::string("/parts/") + kOwnNodePart, std::string("/taps/") + kOwnNodeTap}) {
    if (system.contains(json::json_pointer(taken)))
      return PlanDefect{taken,
                        "the node that the run starts has this name: choose another, or name your "
                        "own node with `rpc` and `cookie` under `chain`, and without `node`"};
  }
  return std::nullopt;
}

void add_own_node(const OwnNodePlan& node, experiment::SystemPlan& system) {
  for (experiment::PartPlan& part : system.parts) {
    if (part.is_started_by_run() && std::ranges::count(part.start.after, kOwnNodePart) == 0)
      part.start.after.emplace_back(kOwnNodePart);
  }
  const std::string address = "127.0.0.1:" + std::to_string(node.port);
  json keys{{"command", own_node_words(node)}, {"start_within_s", kOwnNodeStartS}};
  // It answers 503 until the node has loaded its wallet, and needs no credentials.
  keys["ready"]["http"] = "http://" + address + "/rest/chaininfo.json";
  experiment::PartPlan part = experiment::read_part(kOwnNodePart, keys, {});
  part.target.location = "the regtest node of the run, in " + node.folder;
  part.temporary = part.is_tools_own = true;
  insert_by_name(system.parts, std::move(part));
  experiment::TapPlan tap{kOwnNodeTap, experiment::address_of_url(node.rpc), address};
  tap.temporary = true;
  insert_by_name(system.taps, std::move(tap));
}

}  // namespace roulette::chaos::workload::payments
