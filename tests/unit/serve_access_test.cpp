// Whom the live page's server lets in, and that it answers what its description says.
#include <fstream>
#include <set>

#include <sys/stat.h>

#include "chaos/view/serve/access_control.h"
#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/routes.h"
#include "common/json/json.h"
#include "common/runtime/process.h"
#include "tests/unit/runtime_fixture.h"

using namespace roulette;
using namespace roulette::chaos::view::serve;
using runtime::HttpFields;
using runtime::HttpRequest;

namespace {

struct Entrance {
  runtime::KernelEntropy entropy;
  AccessControl access{
      "the-token", {"http://127.0.0.1:7180", "https://live.example.org"}, "c", entropy};
  static HttpRequest request(const std::string& method, HttpFields headers) {
    HttpRequest out;
    out.method = method;
    out.headers = std::move(headers);
    return out;
  }
  std::string cookie() {
    const auto set =
        access.open_by_link(request("GET", {{"host", "127.0.0.1:7180"}}), access.make_link({}), {});
    REQUIRE(set);
    CHECK_THAT(*set, Catch::Contains("; HttpOnly; SameSite=Strict"));
    return set->substr(0, set->find(';'));
  }
};

}  // namespace

TEST_CASE("the live page is served under its own names only") {
  Entrance e;
  for (const char* host : {"127.0.0.1:7180", "live.example.org", "LIVE.example.org"})
    CHECK(e.access.knows_host(Entrance::request("GET", {{"host", host}})));
  for (const char* host : {"", "127.0.0.1", "evil.example.org", "evil.example.org:7180",
                           "live.example.org.evil.org", "127.0.0.1:7181"})
    CHECK_FALSE(e.access.knows_host(Entrance::request("GET", {{"host", host}})));
}

TEST_CASE("the token opens, another one and none do not") {
  Entrance e;
  const auto enter = [&](HttpFields headers) {
    return e.access.may_enter(Entrance::request("POST", std::move(headers)));
  };
  CHECK(enter({{"authorization", "Bearer the-token"}}) == AccessDecision::Granted);
  CHECK(enter({{"authorization", "bearer the-token "}}) == AccessDecision::Granted);
  CHECK(enter({{"authorization", "Bearer the-tokem"}}) == AccessDecision::NotSignedIn);
  CHECK(enter({{"authorization", "Basic the-token"}}) == AccessDecision::NotSignedIn);
  CHECK(enter({{"authorization", "Bearer "}}) == AccessDecision::NotSignedIn);
  CHECK(enter({}) == AccessDecision::NotSignedIn);
}

TEST_CASE("a link opens once and not for ever, and its session changes nothing for other pages") {
  Entrance e;
  const HttpRequest any = Entrance::request("GET", {{"host", "live.example.org"}});
  const std::string link = e.access.make_link({});
  CHECK_FALSE(e.access.open_by_link(any, link + "0", {}));
  const auto set = e.access.open_by_link(any, link, {});
  REQUIRE(set);
  CHECK_THAT(*set, Catch::EndsWith("; Secure"));
  CHECK_FALSE(e.access.open_by_link(any, link, {}));
  CHECK_FALSE(
      e.access.open_by_link(any, e.access.make_link({}), Instant{} + kLinkLifetime + seconds(1)));

  const std::string cookie = "other=1; " + e.cookie();
  const auto enter = [&](const std::string& method, const std::string& origin) {
    HttpFields headers{{"cookie", cookie}};
    if (!origin.empty()) headers.emplace_back("origin", origin);
    return e.access.may_enter(Entrance::request(method, headers));
  };
  CHECK(enter("GET", "") == AccessDecision::Granted);
  CHECK(enter("POST", "http://127.0.0.1:7180") == AccessDecision::Granted);
  CHECK(enter("POST", "") == AccessDecision::WrongOrigin);
  CHECK(enter("DELETE", "http://127.0.0.1:3000") == AccessDecision::WrongOrigin);
  CHECK(enter("POST", "null") == AccessDecision::WrongOrigin);
  CHECK(e.access.may_enter(Entrance::request("GET", {{"cookie", "c=00"}})) ==
        AccessDecision::NotSignedIn);
}

TEST_CASE("a token's file is made for its owner alone, and one that others can read is refused") {
  const runtime::test::TemporaryFolder folder;
  runtime::KernelEntropy entropy;
  const auto made = read_or_make_token(folder / "serve.token", entropy);
  REQUIRE(made.ok());
  struct stat facts {};
  REQUIRE(::stat((folder / "serve.token").c_str(), &facts) == 0);
  CHECK((facts.st_mode & 0777) == 0600);
  CHECK(*read_or_make_token(folder / "serve.token", entropy) == *made);
  std::ofstream(folder / "serve.token") << "\xef\xbb\xbf" << *made << " \r\n";
  CHECK(*read_or_make_token(folder / "serve.token", entropy) == *made);
  REQUIRE(::chmod((folder / "serve.token").c_str(), 0640) == 0);
  CHECK_THAT(read_or_make_token(folder / "serve.token", entropy).error().message,
             Catch::Contains("others can read it"));
  std::ofstream(folder / "short") << "abc\n";
  REQUIRE(::chmod((folder / "short").c_str(), 0600) == 0);
  CHECK_FALSE(read_or_make_token(folder / "short", entropy).ok());
}

TEST_CASE("openapi.json of the live page and its server name the same operations") {
  const auto described = json::parse(openapi_document());
  std::set<std::string> there, served;
  for (const auto& [path, operations] : described.at("paths").items())
    for (const auto& [method, operation] : operations.items()) {
      if (method == "parameters") continue;
      CHECK(operation.at("responses").size() > 1);
      std::string upper = method;
      for (char& c : upper) c = static_cast<char>(std::toupper(c));
      there.insert(upper + " " + path);
    }
  for (const Route& route : routes())
    served.insert(std::string(route.method) + " " + std::string(route.path));
  CHECK(there == served);
}

TEST_CASE("an argument is one segment, and a known path names its methods") {
  const auto found = find_route("GET", "/v1/experiments/own%2Fmine.yaml/preview");
  REQUIRE(std::holds_alternative<Found>(found));
  CHECK(std::get<Found>(found).argument == "own/mine.yaml");
  CHECK(std::get<NotFound>(find_route("GET", "/v1/runs/a/b/events")).allow.empty());
  CHECK(std::get<NotFound>(find_route("PUT", "/v1/jobs")).allow == "GET, POST");
}
