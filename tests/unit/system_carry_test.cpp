// Names as a container resolves them, and the run's connections through an agent.
#include <atomic>
#include <cerrno>
#include <mutex>

#include <catch2/catch.hpp>

#include "chaos/base/http/carried_route.h"
#include "chaos/base/http/curl_client.h"
#include "chaos/tap/tap_address.h"
#include "chaos/tap/tap_sockets.h"
#include "chaos/targets/system/beside/redirect.h"
#include "chaos/targets/system/beside/tap_group.h"
#include "chaos/targets/system/carry/carrier.h"
#include "chaos/targets/system/carry/connection_watch.h"
#include "chaos/targets/system/carry/name_book.h"
#include "chaos/targets/system/carry/name_rules.h"
#include "chaos/targets/system/carry/relay.h"
#include "chaos/targets/system/network/network_side.h"
#include "chaos/targets/system/readiness.h"
#include "common/runtime/clock.h"
#include "tests/unit/scripted_server.h"

namespace roulette::chaos::targets::carry_test {
namespace {

using runtime::test::ScriptedServer;
using Texts = std::vector<std::string>;

constexpr char kServing[] = "10.0.0.2", kRefusing[] = "10.0.0.1";

// An agent for which kServing is a server on loopback. `api` also has an address that refuses.
class LoopbackAgent final : public agent::Link {
 public:
  LoopbackAgent() {
    relay_.start([] {});
  }

  const std::string& name() const override { return name_; }
  const agent::Greeting& greeting() const override { return greeting_; }
  void call(const std::string&, const std::string& operation, const json& arguments,
            Answer) override {
    relay_.post([this, operation, heard = json::parse(arguments.dump())] {
      if (operation == "ping") emit({{"pong", true}});
      if (operation == "stream") relay_.hear(heard);
      if (operation == "connect") connect(heard);
    });
  }
  Result<json> ask(const std::string&, const std::string& operation, const json& arguments,
                   Duration) override {
    if (operation != "resolve") return json::object();
    const bool is_known = arguments.at("host") == "api";
    return json(ResolvedName{is_known ? Texts{kRefusing, kServing} : Texts{}, ""});
  }
  void listen(const std::string&, std::function<void(const json&)>) override {}
  void listen_on_thread(const std::string&, std::function<void(const json&)> event) override {
    const std::lock_guard lock(mutex_);
    event_ = std::move(event);
  }
  void on_lost(std::function<void(const std::string&)>) override {}
  bool is_lost() const override { return lost; }
  Status undo_all() override { return {}; }
  void move_to(runtime::EventLoop*) override {}

  std::atomic<bool> lost = false;

 private:
  void emit(const json& event) {
    const std::lock_guard lock(mutex_);
    if (event_ && !lost) event_(json::parse(event.dump()));
  }

  void connect(const json& asked) {
    const bool serves = asked.at("address") == kServing;
    emit({{"stream", asked.at("stream")}, {"error", serves ? 0 : ECONNREFUSED}});
    if (!serves) return;
    const auto server = tap::loopback_addresses("127.0.0.1:" + asked.at("port").dump());
    relay_.carry(asked.at("stream").get<Relay::Id>(), tap::connect_first(server.value(), 0));
  }

  std::string name_ = "node a";
  agent::Greeting greeting_;
  std::mutex mutex_;
  std::function<void(const json&)> event_;
  Relay relay_{[this](const json& message) { emit(message); }};
};

struct Carried {
  std::string at(const std::string& host) const {
    return host + ":" + std::to_string(server.port());
  }
  Result<runtime::HttpResponse> get(const std::string& host) const {
    return curl_fetch({.url = "http://" + at(host) + "/", .timeout = seconds(60)});
  }

  const std::string body = std::string(3 * 256 * 1024, 'x');  // several windows
  std::function<ScriptedServer::Reply()> respond = [this] {
    return ScriptedServer::Reply{ScriptedServer::response(200, body)};
  };
  ScriptedServer server{[this](std::size_t) { return respond(); }};
  runtime::EventLoop loop;
  LoopbackAgent link;
  std::unique_ptr<Carrier> carrier = Carrier::open(loop, [this] {
                                       return std::vector<Location>{{"pod a", &link, "uid"}};
                                     }).value();
};

NameBook::Entry fresh_entry(NameBook& book, const std::string& host) {
  const std::int64_t since_us = runtime::monotonic_us();
  runtime::EventLoop loop;
  while (book.find(host, since_us).asked_us < since_us)
    static_cast<void>(loop.run_until([] { return false; }, milliseconds(2)));
  return book.find(host, since_us);
}

}  // namespace

TEST_CASE("only a container's tap to a name covers its whole port") {
  const Location container{.name = "container", .taps_by_port = true};
  CHECK(redirects_by_port({"db", "", "db:5432"}, container));
  CHECK_FALSE(redirects_by_port({"db", "", "10.0.0.2:5432"}, container));
  CHECK_FALSE(redirects_by_port({"db", "", "[fd00::2]:5432"}, container));
  CHECK_FALSE(redirects_by_port({"db", "127.0.0.1:1", "db:5432"}, container));
  CHECK_FALSE(redirects_by_port({"db", "", "db:5432"}, {"pod"}));
  experiment::TapPlan sharing{"db", "", "db:5432"};
  sharing.shares_port = true;
  CHECK_FALSE(redirects_by_port(sharing, container));
  CHECK(redirects_by_port(sharing, container, true));
}

TEST_CASE("a name is asked for in the order of the container's search list and ndots") {
  const ResolverSettings pod = read_resolv_conf(
      "# kubelet\nsearch pay.svc.cluster.local svc.cluster.local.\r\nnameserver 10.96.0.10\n"
      "nameserver nonsense\noptions timeout:1 ndots:5");
  CHECK(pod.servers == Texts{"10.96.0.10"});
  CHECK(names_to_ask(pod, "DB.pay") ==
        Texts{"db.pay.pay.svc.cluster.local", "db.pay.svc.cluster.local", "db.pay"});
  CHECK(names_to_ask(pod, "db.pay.") == Texts{"db.pay"});
  const ResolverSettings docker =
      read_resolv_conf("nameserver 127.0.0.11\nsearch corp.example\noptions ndots:0\n");
  CHECK(names_to_ask(docker, "db") == Texts{"db", "db.corp.example"});
  CHECK(read_resolv_conf("").servers == Texts{"127.0.0.1"});
  CHECK(addresses_in_hosts("10.0.0.5 web DB # old\n#10.0.0.6 db\nfd00::5\tdb\n10.0.0.7 db2",
                           "db") == Texts{"10.0.0.5", "fd00::5"});
}

TEST_CASE("only a complete DNS response to the query gives addresses") {
  const std::string query = dns_query(7, "db", DnsType::A).value();
  std::string response = query.substr(0, query.size() - 11);
  response[2] = '\x81';
  response[7] = 2;
  response += std::string("\xc0\x0c\0\5\0\1\0\0\0\5\0\3\1x\0", 15);  // an alias
  response += std::string("\1x\0\0\1\0\1\0\0\0\5\0\4\x0a\0\0\x09", 17);
  CHECK(dns_answer(query, response).value().addresses == Texts{"10.0.0.9"});
  for (std::size_t size = 0; size < response.size(); ++size)
    CHECK_FALSE(dns_answer(query, response.substr(0, size)).value_or(DnsAnswer{}).is_definite);
  CHECK_FALSE(dns_answer(dns_query(8, "db", DnsType::A).value(), response));
  CHECK_FALSE(dns_answer(dns_query(7, "dc", DnsType::A).value(), response));
  response[3] = 2;  // the server has failed
  CHECK_FALSE(dns_answer(query, response).value().is_definite);
  CHECK_FALSE(dns_query(7, "a..b", DnsType::A));
}

TEST_CASE("every spelling of an IPv4-mapped address is its IPv4 address") {
  for (const char* address : {"1.2.3.4", "::ffff:1.2.3.4", "::ffff:102:304", "::FFFF:1.2.3.4",
                              "0:0:0:0:0:ffff:102:304", "::ffff:102:304/128"})
    CHECK(canonical_ip(address) == "1.2.3.4");
  CHECK(canonical_ip("::ffff:0:1.2.3.4") == "::ffff:0:102:304");
  CHECK(canonical_ip("::ffff:db:x:1.2.3.4").empty());
}

TEST_CASE("a canonical IP address is its own canonical form") {
  for (const char* address : {"::ffff:102:304", "::102:304", "FD00:0::7", "fe80::1%eth0", "::"}) {
    const std::string once = canonical_ip(address);
    CHECK_FALSE(once.empty());
    CHECK(canonical_ip(once) == once);
  }
}

TEST_CASE("an agent connects only to addresses that mean the same outside the container") {
  for (const char* address : {"127.0.0.1", "0.0.0.0", "169.254.0.1", "224.0.0.1", "::1",
                              "::", "fe80::1", "::ffff:127.0.0.1", "ff02::1", "db"})
    CHECK_FALSE(is_routed_address(address));
  for (const char* address : {"10.96.0.1", "172.18.0.2", "fd00::7"})
    CHECK(is_routed_address(address));
}

TEST_CASE("a name keeps its addresses and its search domain while its name server is silent") {
  std::mutex mutex;
  Result<ResolvedName> answer = ResolvedName{{"10.0.0.5", "127.0.0.1"}, "db.dns.podman"};
  std::string asked;
  const auto set = [&](const Result<ResolvedName>& next) {
    const std::lock_guard lock(mutex);
    answer = next;
  };
  NameBook book(
      [&](const Location& where, const std::string&, const std::string& full_name) {
        const std::lock_guard lock(mutex);
        asked = full_name;
        return where.name == "worker" ? answer : ResolvedName{};
      },
      [] {});
  book.look_from({{"on another network"}, {"worker"}});
  CHECK(fresh_entry(book, "db").addresses == Texts{"10.0.0.5"});
  set(Error{ErrorKind::Network, "silent"});
  CHECK(fresh_entry(book, "db").addresses == Texts{"10.0.0.5"});
  set(ResolvedName{});
  CHECK(fresh_entry(book, "db").addresses.empty());
  book.stop();
  CHECK(asked == "db.dns.podman");
}

TEST_CASE("a carried request keeps its Host header, and finds the address that serves") {
  Carried run;
  REQUIRE(run.carrier->check({"api"}).ok());
  for (int i = 0; i < 2; ++i) {
    const auto response = run.get("api");
    REQUIRE(response.ok());
    CHECK((response->body == run.body));
  }
  CHECK(run.server.requests().at(0).find("Host: " + run.at("api")) != std::string::npos);
  CHECK(probe_tcp(run.at("api"), seconds(60)).ok());
  CHECK(run.carrier->health().ok());
}

TEST_CASE("a carried request that was refused counts as not sent, and is not the agent's fault") {
  Carried run;
  REQUIRE(run.carrier->check({}).ok());
  for (const char* host : {kRefusing, "gone"}) {
    const auto response = run.get(host);
    REQUIRE_FALSE(response.ok());
    CHECK(response.error().not_sent);
    CHECK_FALSE(probe_tcp(run.at(host), seconds(60)).ok());
  }
  CHECK(run.server.requests().empty());
  CHECK(run.carrier->health().ok());
}

TEST_CASE("a lost agent is a stall and a problem of the run, and cuts no response short") {
  Carried run;
  REQUIRE(run.carrier->check({"api"}).ok());
  run.respond = [] { return ScriptedServer::Reply{"HTTP/1.1 200 OK\r\n\r\nthe first half"}; };
  Instant lost_at;
  const auto response = curl_fetch(
      {.url = "http://" + run.at("api"), .timeout = seconds(60), .on_body = [&](std::string_view) {
         lost_at = run.loop.now();
         run.link.lost = true;
       }});
  REQUIRE_FALSE(response.ok());
  CHECK_FALSE(response.error().not_sent);
  CHECK_FALSE(run.carrier->health().ok());
  std::vector<record::OwnDelay> stalls;
  for (int i = 0; i < 1000 && (stalls.empty() || stalls.back().to_us < lost_at.us); ++i) {
    static_cast<void>(run.loop.run_until([] { return false; }, milliseconds(20)));
    stalls = run.carrier->take_stalls();
  }
  REQUIRE_FALSE(stalls.empty());
  CHECK(stalls.back().cause == record::OwnDelay::kAgent);
}

TEST_CASE("loopback is never carried, and no stranger may use the way") {
  CHECK_FALSE(route_to("api"));
  const CarriedRoute::InUse route({1, "secret"});
  CHECK(route_to_url("https://[fd00::7]:8443/a"));
  for (const char* url : {"http://LOCALHOST/", "http://127.0.0.2:80", "http://[::1]:80", ""})
    CHECK_FALSE(route_to_url(url));
  for (const std::string password : {"secret", "secreT"}) {
    SocksHandshake handshake("secret");
    CHECK(handshake.hear("\5\1\2") == "\5\2");
    CHECK(handshake.hear("\1\3run\6") == "");
    CHECK(handshake.hear(password).has_value() == (password == "secret"));
  }
  CHECK_FALSE(SocksHandshake("secret").hear(std::string("\5\1\0", 3)));
}

TEST_CASE("a tap's server may have a name, and each of its addresses is redirected") {
  CHECK(tap::has_server_name("my_db.pay.svc:5432"));
  for (const char* other : {"localhost:1", "10.0.0.1:1", "0.0.0.0:1", "[fd00::1]:1", "db"})
    CHECK_FALSE(tap::has_server_name(other));
  const std::string rules =
      redirect_rules({tap::ip_address(kRefusing, 80).value(), tap::ip_address(kServing, 80).value(),
                      tap::ip_address("fd00::1", 80).value()},
                     {"127.0.0.1:9"});
  CHECK(rules.find("ip daddr 10.0.0.2 tcp dport 80 ") != std::string::npos);
  CHECK(rules.find("fd00") == std::string::npos);
  const auto seen = servers_in_set(
      "type ipv4_addr . inet_service\n elements = { 10.0.0.1 . 22,\n\t\t fd00::1 . 5432 }");
  REQUIRE(seen.size() == 2);
  CHECK((seen[1].address == "fd00::1" && seen[1].port == 5432));
}

}  // namespace roulette::chaos::targets::carry_test
