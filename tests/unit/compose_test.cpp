// Compose stacks, from answers in the shapes that Podman and Docker give.
#include <csignal>
#include <fstream>
#include <sstream>
#include <string>
#include <vector>

#include <netinet/in.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>
#include <catch2/catch.hpp>

#include "chaos/base/text/masks.h"
#include "chaos/engine/strategy/first_connections.h"
#include "chaos/experiment/experiment_input.h"
#include "chaos/tap/tap_sockets.h"
#include "chaos/targets/compose/compose_file.h"
#include "chaos/targets/compose/compose_model.h"
#include "chaos/targets/compose/description.h"
#include "chaos/targets/compose/engine_api.h"
#include "chaos/targets/compose/inside/container_probes.h"
#include "chaos/targets/compose/inside/start_counter.h"
#include "chaos/targets/compose/uptimes.h"
#include "chaos/targets/system/carry/inside.h"
#include "chaos/targets/system/destination.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::targets::compose {
namespace {

constexpr char kInspectedByPodman[] = R"({
  "Id": "557c", "Name": "/shop-api-1", "Image": "sha256:0cbc",
  "State": {"Status": "running", "Pid": 399, "ExitCode": 0, "Health": {"Status": "starting"}},
  "HostConfig": {"NetworkMode": "bridge", "Tmpfs": null}, "Mounts": [],
  "Config": {"Image": "localhost/base:1", "Volumes": null, "StopSignal": "2", "StopTimeout": 0,
    "Healthcheck": {"Test": ["CMD-SHELL", "wget -q localhost"], "Timeout": 3000000000},
    "Labels": {"com.docker.compose.container-number": "1", "com.docker.compose.oneoff": "False",
      "com.docker.compose.depends_on":
        "queue:service_started:false,migrate:service_completed_successfully:false",
      "com.docker.compose.project": "shop", "com.docker.compose.service": "api"}},
  "NetworkSettings": {"Ports": {"8080/tcp": [{"HostIp": "127.0.0.1", "HostPort": "18080"}]},
    "Networks": {"shop_back": {"Aliases": ["shop-api-1", "api", "557c"], "IPAddress": "10.89.0.5",
                               "GlobalIPv6Address": ""}}}})";

constexpr char kResolvedModel[] = R"({
  "networks": {"back": {"name": "company", "ipam": {}}},
  "volumes": {"db": {"name": "own_db"}},
  "services": {
    "api": {"container_name": "shop-api", "networks": {"back": null}, "profiles": ["web"],
            "ports": [{"target": 8080, "published": "18080", "protocol": "tcp"}],
            "depends_on": {"miner": {"condition": "service_started"}},
            "volumes": [{"type": "bind", "source": "/src", "target": "/app", "read_only": true}]},
    "db": {"volumes": [{"type": "volume", "source": "db", "target": "/data"}]},
    "miner": {}}})";

ContainerFacts inspected_with(const char* changes) {
  json inspected = json::parse(kInspectedByPodman);
  inspected.merge_patch(json::parse(changes));
  return read_container_facts(inspected).value();
}

ContainerFacts running_replica(const std::string& service, std::uint32_t number) {
  ContainerFacts out;
  out.service = service;
  out.number = number;
  out.status = "running";
  out.aliases = {service};
  return out;
}

json own_model_with(const char* changes, const char* keys = R"({"file": "f"})") {
  json model = json::parse(kResolvedModel);
  model.merge_patch(json::parse(changes));
  return private_model(model, "own", read_compose(json::parse(keys))).value();
}

// The line at which a short file with these keys is refused; 0 if it is accepted.
int refused_line_of(const std::string& keys, const std::string& host = "api") {
  const auto read = experiment::parse_experiment_input(
      keys + "chain: {rpc: \"http://node:18443\", cookie: (found)}\n" +
          "payment: {request: {url: \"http://" + host + ":80/\", body: {to: \"{address}\"}}}\n",
      "f");
  return read ? 0 : std::stoi(read.error().message.substr(2));
}

class TwoServerStack final : public experiment::Stack {
 public:
  Result<json> describe(const json& /*written*/,
                        const experiment::WitnessKind* /*witness*/) override {
    return json();
  }
  std::optional<experiment::StackServer> server_at(const std::string& address) override {
    if (address.starts_with("192.")) return std::nullopt;
    const std::string name = address.starts_with("10.0.0.2:") ? "db" : "spare";
    return experiment::StackServer{name, name + address.substr(address.find(':'))};
  }
};

TEST_CASE("a container is read alike from Podman and from Docker") {
  const ContainerFacts podman = inspected_with("{}");
  CHECK(podman.name == "shop-api-1");
  CHECK(podman.stop_signal == SIGINT);
  CHECK_FALSE(podman.stop_limit.has_value());
  CHECK(podman.health_check == std::vector<std::string>{"/bin/sh", "-c", "wget -q localhost"});
  CHECK(podman.health_limit == seconds(3));
  CHECK(podman.awaits == std::set<std::string>{"migrate"});
  CHECK(podman.addresses == std::vector<std::string>{"10.89.0.5"});
  CHECK(published_by({podman}).at(18080) == "api:8080");

  const ContainerFacts docker = inspected_with(R"({
    "Config": {"StopSignal": "SIGQUIT", "StopTimeout": 60, "Healthcheck": {"Test": ["NONE"]}},
    "HostConfig": {"NetworkMode": "container:557c"}})");
  CHECK(docker.stop_signal == SIGQUIT);
  CHECK(docker.stop_limit == seconds(60));
  CHECK(docker.health_check.empty());
  CHECK_FALSE(docker.has_own_network);
  CHECK(inspected_with(R"({"Config": {"StopSignal": null}})").stop_signal == SIGTERM);
  CHECK_FALSE(read_container_facts(json::parse(R"({"Id": 1})")).ok());
}

TEST_CASE("an engine's output is read with and without frames") {
  CHECK(without_stream_frames(std::string("\1\0\0\0\0\0\0\2ab\2\0\0\0\0\0\0\7c", 19)) == "abc");
  CHECK(without_stream_frames("from a terminal") == "from a terminal");
}

TEST_CASE("a stack of the tool's own shares no port, name or network with the developer's") {
  const json model = own_model_with("{}", R"({"file": "f", "without": ["miner"]})");
  const json& api = model.at("services").at("api");
  for (const char* key : {"ports", "container_name", "profiles"}) CHECK_FALSE(api.contains(key));
  CHECK(api.at("networks").at("back").at("aliases") == json::array({"shop-api"}));
  CHECK(api.at("depends_on").empty());
  CHECK(model.at("networks").at("back").at("name").text() == "own_back");
  CHECK(why_not_copied(model, {}).empty());
  CHECK(published_in(json::parse(kResolvedModel)).at(18080) == "api:8080");

  for (const char* way_out : {R"({"services": {"a": {"network_mode": "host"}}})",
                              R"({"services": {"a": {"network_mode": "slirp4netns"}}})",
                              R"({"services": {"a": {"use_api_socket": true}}})",
                              R"({"services": {}, "networks": {"lan": {"driver": "macvlan"}}})"})
    CHECK_FALSE(private_model(json::parse(way_out), "own", {}).ok());
}

TEST_CASE("no restart policy starts a stopped test project, and no log server gets its output") {
  const json services = own_model_with(R"({"services": {
    "api": {"restart": "always", "logging": {"driver": "gelf"}}, "miner": {"restart": "on-failure"},
    "db": {"deploy": {"restart_policy": {"condition": "any"}}}}})")
                            .at("services");
  CHECK(services.at("api").at("restart").text() == "unless-stopped");
  CHECK_FALSE(services.at("api").contains("logging"));
  CHECK(services.at("db").at("restart").text() == "unless-stopped");
  CHECK(services.at("db").at("deploy").empty());
  CHECK(services.at("miner").at("restart").text() == "on-failure");
}

TEST_CASE("a build moves no tag of the developer's") {
  const json services = own_model_with(R"({"services": {
    "api": {"image": "reg:5000/shop", "build": {"context": ".", "tags": ["shop:1"]}},
    "miner": {"image": "reg:5000/shop:latest"}, "db": {"image": "reg:5000/shop:old"}}})")
                            .at("services");
  CHECK(services.at("api").at("image").text() == built_image("own", "api"));
  CHECK_FALSE(services.at("api").at("build").contains("tags"));
  CHECK(services.at("miner").at("image").text() == built_image("own", "api"));
  CHECK(services.at("db").at("image").text() == "reg:5000/shop:old");
  CHECK(services.at("api").at("labels").at(kImageLabel).text() == "reg:5000/shop");
}

TEST_CASE("an external network is joined only if `share` names it, and not beside a namesake") {
  const char* external = R"({"networks": {"back": {"external": true}}})";
  const json namesake = json::parse(R"({"Labels": {"com.docker.compose.service": "db"},
    "NetworkSettings": {"Networks": {"company": {}}}})");
  const json apart = own_model_with(external);
  CHECK(apart.at("networks").at("back").at("name").text() == "own_back");
  CHECK(has_guarded_network(apart));
  CHECK(network_of_namesake(namesake, apart).empty());
  CHECK(why_not_copied(apart, {}).empty());

  const json joined = own_model_with(external, R"({"file": "f", "share": ["company"]})");
  CHECK_FALSE(has_guarded_network(joined));
  CHECK(network_of_namesake(namesake, joined) == "company");
  CHECK_FALSE(why_not_copied(joined, {}).empty());
}

TEST_CASE("each service that keeps running becomes a part, and none is disposable") {
  Containers all{inspected_with("{}"),          running_replica("migrate", 1),
                 running_replica("pay_out", 1), running_replica("pay_out", 2),
                 running_replica("signer", 1),  running_replica("signer", 2),
                 running_replica("adminer", 1), running_replica("seed", 1)};
  all.back().status = "exited";
  const json written = json::parse(R"({"url": "http://API:8080/pay", "members": ["signer-2"],
    "body": {"url": "http://signer-1:1/"}})");
  const ComposePlan plan = read_compose(json::parse(R"({"file": "f", "ignore": ["adminer"]})"));
  const json parts = parts_of_containers(all, plan, written).value();
  CHECK(parts == json::parse(R"({
    "api": {"service": {"name": "api", "health_check": true}, "ready": {"tcp": "API:8080"}},
    "pay-out": {"service": {"name": "pay_out", "replicas": 2}},
    "signer-1": {"service": {"name": "signer", "replica": 1}},
    "signer-2": {"service": {"name": "signer", "replica": 2}}})"));
  CHECK(server_of(running_replica("signer", 2), 7, parts).value().to == "signer-2:7");
  CHECK_FALSE(server_of(running_replica("adminer", 1), 80, parts).has_value());

  all.front().has_own_network = false;
  CHECK_FALSE(parts_of_containers(all, plan, written).ok());
}

TEST_CASE("a published port in a URL means the service, and a body stays as it is") {
  const json written = json::parse(R"({"urls": ["http://localhost:18080/a", "http://127.0.0.1/b",
    "http://localhost:1/c", "https://localhost:18080/d"],
    "body": {"url": "http://localhost:18080"}})");
  const json changed = with_service_addresses(written, {{18080, "api:8080"}, {80, "web:81"}});
  CHECK(changed.at("urls") == json::array({"http://api:8080/a", "http://web:81/b",
                                           "http://localhost:1/c", "https://localhost:18080/d"}));
  CHECK(changed.at("body") == written.at("body"));
}

TEST_CASE("a file is refused if it could reach another stack, or hit a container twice") {
  const std::string own = "compose: {file: f}\n", api = "parts: {api: {service: api}}\n";
  CHECK(refused_line_of(own + api) == 0);
  CHECK(refused_line_of(own + api, "localhost") == 1);
  CHECK(refused_line_of("compose: {file: f, publish: true}\n" + api, "localhost") == 0);
  CHECK(refused_line_of("compose: {file: f, project: shop}\n" + api) == 1);
  CHECK(refused_line_of("compose: {project: shop, engine: \"tcp://a:1\"}\n" + api) == 1);
  CHECK(refused_line_of(api) == 1);
  CHECK(refused_line_of("compose: {file: f, allow: [\"[::2]/64:1\", \"a:2\"]}\n" + api) == 0);
  for (const std::string entry : {"a", "a:0", "a:65536", "a/8:1", "a b:1"})
    CHECK(refused_line_of("compose: {file: f, allow: [\"" + entry + "\"]}\n" + api) == 1);
  CHECK(refused_line_of("compose: {project: shop, share: [db]}\n" + api) == 1);
  CHECK(refused_line_of(own + "parts: {a: {service: api}, b: {service: api}}\n") == 2);
  const std::string taps = own + api + "taps: {a: {beside: api, to: \"x:1\"}, b: {beside: api, ";
  CHECK(refused_line_of(taps + "to: \"x:1\"}}\n") == 3);
  CHECK(refused_line_of(taps + "to: \"y:1\"}}\n") == 0);
}

TEST_CASE("a Compose file is known by a key at its top level") {
  CHECK(line_of_top_key("\xef\xbb\xbfservices:\r\n\"x-roulette\":\r\n", "services") == 1);
  CHECK(line_of_top_key("services:\r\n\"x-roulette\":\r\n", "x-roulette") == 2);
  CHECK(line_of_top_key("{\n  \"services\": {}\n}\n", "services") == 2);
  CHECK_FALSE(experiment_in_compose_file("f", "title: a\n  services: b\n").value().has_value());
}

TEST_CASE("an approval names the hash of a Compose file's bytes, also in UTF-16") {
  const runtime::test::TemporaryFolder folder;
  const std::string saved("\xff\xfe#\0", 4);
  ComposePlan plan;
  plan.engine = (folder / "no-engine").string();
  plan.files.push_back((folder / "compose.yaml").string());
  std::ofstream(plan.files[0]) << saved;
  CHECK(plan.destinations().back() ==
        plan.files[0] + " has SHA-256 " + chaos::lasting_mask(short_digest(saved)));
}

TEST_CASE("a client gets one tap for each server and port, under a name that no part has") {
  TwoServerStack stack;
  std::ostringstream notes;
  const auto taps = engine::taps_for({{"api", "10.0.0.3:5432"},
                                      {"api", "10.0.0.2:5432"},
                                      {"api", "10.0.0.2:6432"},
                                      {"api", "192.0.2.1:443"},
                                      {"ended", "10.0.0.2:5432"}},
                                     json::parse(R"({"api": {}, "api-db": {}})"), stack, notes);
  REQUIRE(taps.size() == 3);
  CHECK(taps[0].name + " " + taps[0].server.to == "api-db-2 db:5432");
  CHECK(taps[1].name + " " + taps[1].server.to == "api-spare spare:5432");
  CHECK(taps[2].name + " " + taps[2].server.to == "api-db-3 db:6432");
  CHECK(notes.str().find("192.0.2.1:443") != std::string::npos);
}

TEST_CASE("a client of one member gets a tap to every member") {
  TwoServerStack stack;
  std::ostringstream notes;
  const auto taps = engine::taps_for({{"api", "10.0.0.2:7000"}}, json::parse(R"({"api": {}})"),
                                     stack, notes, {{"db", "10.0.0.2"}, {"spare", "10.0.0.3"}});
  REQUIRE(taps.size() == 2);
  CHECK(taps[1].name + " " + taps[1].server.to == "api-spare spare:7000");
}

TEST_CASE("no name server is asked for a plain name in a stack that states its names") {
  Location where{"container api"};
  where.names = std::make_shared<const KnownNames>(KnownNames{{"db", {"10.89.0.2"}}});
  CHECK(resolve_at(where, "db").value().addresses == std::vector<std::string>{"10.89.0.2"});
  CHECK(resolve_at(where, "node").value().addresses.empty());
  CHECK_FALSE(resolve_at(where, "db.example").ok());  // it has no agent to ask
}

TEST_CASE("a kept connection is seen, also after its server has reset it") {
  const auto listeners = tap::listen_on_all({tap::ip_address("127.0.0.1", 0).value()});
  const std::string address = tap::local_address(listeners.value().front().get());
  const std::uint16_t port = experiment::split_address(address).value().port;
  CHECK_FALSE(keeps_connection(::getpid(), {port}));
  const runtime::Descriptor client(::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const tap::SocketAddress server = tap::ip_address("127.0.0.1", port).value();
  REQUIRE(::connect(client.get(), server.get(), server.size()) == 0);
  CHECK(keeps_connection(::getpid(), {port}));
  CHECK_FALSE(keeps_connection(::getpid(), {1}));
  CHECK(has_ever_connected(::getpid()));
  tap::abort_connection(client.get());
  CHECK(keeps_connection(::getpid(), {1}));
}

TEST_CASE("a container is known to have had no process only between two consecutive starts") {
  Uptimes uptimes;
  uptimes.note_start(1, Instant{10}, Instant{20});
  uptimes.note_end(Instant{100});
  CHECK(uptimes.first_start(Instant{99}) == Instant{});
  CHECK_FALSE(uptimes.first_start(Instant{100}));
  SECTION("a later start does not extend that time") {
    uptimes.note_start(2, Instant{200}, Instant{210});
    uptimes.note_end(Instant{300});
    uptimes.note_start(3, Instant{400}, Instant{410});
    CHECK(uptimes.first_start(Instant{100}) == Instant{200});
    CHECK(uptimes.first_start(Instant{300}) == Instant{400});
  }
  SECTION("a start was missed") {
    uptimes.note_start(3, Instant{200}, Instant{210});
    CHECK(uptimes.first_start(Instant{100}) == Instant{});
  }
  SECTION("the agent's clock has run ahead") {
    uptimes.note_start(2, Instant{220}, Instant{210});
    CHECK(uptimes.first_start(Instant{100}) == Instant{});
  }
}

TEST_CASE("the agent skips a start's number if it may have missed a process") {
  const auto at = [](std::int64_t ms) { return Instant{ms * 1000}; };
  StartCounter counter;
  const auto find_nothing = [&](std::int64_t began_ms, std::int64_t ended_ms) {
    CHECK_FALSE(counter.note_search({at(began_ms), at(ended_ms)}));
  };
  const auto find_start = [&](std::int64_t ms) {
    CHECK(counter.note_search({.began = at(ms), .ended = at(ms), .has_found = true}));
    return counter.note_start(at(ms), true);
  };
  REQUIRE(find_start(0) == 1);
  SECTION("searches that are 500 ms apart miss nothing") {
    find_nothing(500, 500);
    CHECK(find_start(1000) == 2);
  }
  SECTION("a stall while the container runs misses nothing") {
    CHECK_FALSE(counter.note_search({.began = at(900), .ended = at(900), .is_down = false}));
    CHECK(find_start(920) == 2);
  }
  SECTION("a stall while it is down affects only the next start") {
    find_nothing(400, 501);
    CHECK(find_start(520) == 3);
    CHECK(find_start(540) == 4);
  }
  SECTION("a stall within a search, which may have outlasted the process") {
    CHECK_FALSE(counter.note_search({.began = at(20), .ended = at(900), .is_down = false}));
    CHECK(find_start(920) == 3);
  }
  SECTION("a stall just before the start") {
    CHECK(find_start(501) == 3);
  }
  SECTION("the container shares its pids") {
    CHECK(counter.note_start(at(20), false) == 3);
  }
  SECTION("a process ended before it could be followed") {
    counter.note_missed_start();
    CHECK(find_start(20) == 3);
  }
  SECTION("a replacement misses a process only if the old container restarts") {
    const bool restarts = GENERATE(false, true);
    CHECK_FALSE(counter.note_search(
        {.began = at(20), .ended = at(20), .has_found = restarts, .is_being_replaced = true}));
    CHECK(find_start(40) == (restarts ? 3U : 2U));
  }
}

TEST_CASE("an agent gets a node's port and credentials from the workload, and only on regtest") {
  const bool is_regtest = GENERATE(true, false);
  // A shell with the command line of a node.
  const runtime::test::Child child([is_regtest] {
    return ::execl("/bin/sh", "bitcoind", "-c", "kill -STOP $$", "sh", "-noconf", "-nosettings",
                   is_regtest ? "-regtest" : "-signet", "-rpcport=7", "-rpcuser=u",
                   "-rpcpassword=p", nullptr);
  });
  REQUIRE(::waitpid(child.pid(), nullptr, WUNTRACED) == child.pid());
  const experiment::WitnessAccess access = node_below(child.pid()).value();
  CHECK(access.is_on_test_network == is_regtest);
  CHECK(access.port == (is_regtest ? 7 : 0));
  CHECK(access.credentials == (is_regtest ? "u:p" : ""));
  CHECK(access.problem.empty());
  CHECK_FALSE(experiment::witness_in_process(::getpid()));
}

}  // namespace
}  // namespace roulette::chaos::targets::compose
