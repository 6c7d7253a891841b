// The secrets in a part's environment are hidden in whatever is quoted afterwards. The process
// never forgets one, so each test has values of its own.
#include "chaos/base/text/environment_secrets.h"

#include <filesystem>
#include <string>
#include <vector>

#include <unistd.h>
#include <catch2/catch.hpp>

#include "chaos/base/text/quoted_output.h"
#include "chaos/targets/compose/engine_api.h"
#include "chaos/targets/kubernetes/pod_watch.h"
#include "chaos/targets/system/part.h"
#include "chaos/workload/client/response_error.h"
#include "tests/unit/json_server.h"
#include "tests/unit/part_targets.h"

namespace roulette::chaos::targets::environment_secrets_test {
namespace {

std::string quote_of(const std::string& output) {
  return quoted_output(output, 5, {});
}

// It has one stopped container, `db`, whose password is in its environment and in its log.
chaos::test::JsonServer engine_with_password(const std::string& password) {
  return chaos::test::JsonServer([password](const std::string& request) {
    if (request.find("/logs?") != std::string::npos) return json("no login with " + password);
    json container = json::parse(R"({"Id": "db", "Name": "/db", "HostConfig": {},
      "State": {"Status": "exited", "Pid": 0, "StartedAt": "then"},
      "Labels": {"com.docker.compose.project": "shop"}, "Config": {"Env": ["MODE=login"]}})");
    container["Config"]["Env"].push_back(json("DB_PASSWORD=" + password));
    if (!request.starts_with("GET /containers/json")) return container;
    json list = json::array();
    list.push_back(container);
    return list;
  });
}

class ApiWithOnePod final : public kubernetes::KubernetesApi {
 public:
  Result<kubernetes::ApiAnswer> request(const std::string&, const std::string& path,
                                        const json&) override {
    paths.push_back(path);
    return kubernetes::ApiAnswer{200, json::parse(R"({"items": [{"metadata": {"name": "db-0"},
      "spec": {"initContainers": [{"env": [{"name": "URL", "value": "pg://u:Init-4711@db"}]}],
        "containers": [{"name": "db", "env": [{"name": "MODE", "value": "login"},
          {"name": "API_TOKEN", "value": "Pod-4711"},
          {"name": "DB_PASSWORD", "valueFrom": {"secretKeyRef": {"name": "db"}}}]}]}}]})")};
  }
  CurlRequest prepared(const std::string&, const std::string&, const json&) const override {
    return {};
  }
  Status may(const std::string&, const std::string&, const std::string&) override { return {}; }
  Result<std::vector<json>> pods(const kubernetes::PodsPlan&) override {
    return std::vector<json>();
  }
  std::vector<std::string> kubectl() const override { return {}; }
  std::string server() const override { return ""; }
  std::string version() const override { return ""; }

  std::vector<std::string> paths;
};

TEST_CASE("environment secrets: each line of a value is hidden, however the lines are broken") {
  remember_secrets_of({"TLS=-----BEGIN PRIVATE KEY-----\r\nMC4C/first\r\n  AQAw/second\r\n",
                       "SIGNING_KEY=BQYD/third\\nK2Vw/fourth", "SEED=tab\tinside"});
  CHECK(quote_of("AQAw/second\ncannot parse it") == "*** | cannot parse it");
  CHECK(quote_of(R"(bad "MC4C/first\r\nAQAw/second")") == R"(bad "***\r\n***")");
  CHECK(quote_of("BQYD/third\nK2Vw/fourth\ngot tab\tinside") == "*** | *** | got ***");
}

TEST_CASE("environment secrets: a value of four or five bytes is hidden only as a whole word") {
  remember_secrets_of({"A_PIN=q7z", "B_PIN=q8zz", "C_PIN=q9zzzz"});
  CHECK(quote_of("q7z (q8zz) xq8zz xq9zzzzx") == "q7z (***) xq8zz x***x");
}

TEST_CASE("environment secrets: hiding one secret does not uncover another") {
  remember_secrets_of({"A_PASSWORD=odd_passwd", "B_PASSWORD=left-both", "C_PASSWORD=both-right"});
  CHECK(quote_of("odd_passwd=Hunter22 left-both-right") == "***=*** ***");
}

TEST_CASE("environment secrets: a text that the judge looks for stays readable") {
  remember_secrets_of({"AUTH_MODE=cosigner", "DB_PASSWORD=Other-4711"});
  const runtime::HttpResponse refusal{.status = 503, .body = "no cosigner for Other-4711"};
  CHECK(workload::error_text(refusal, {}) == "no *** for ***");
  keep_readable("no cosigner");
  CHECK(workload::error_text(refusal, {}) == "no cosigner for ***");
  CHECK(quote_of("no cosigner, password=cosigner") == "no cosigner, password=***");
}

TEST_CASE("environment secrets: a text that the judge looks for is not taken for a named secret") {
  const auto error_of = [](const std::string& body, const std::vector<std::string>& known = {}) {
    return workload::error_text({.status = 503, .body = body}, known);
  };
  CHECK(error_of("token: no peers") == "token: *** peers");
  const std::string long_name = "TooFewMembersAreReachableToReachTheThreshold";
  const std::vector<std::string> texts{"token: no peers", "key=unshared", long_name};
  for (const std::string& text : texts) {
    CHECK(quote_of(text) != text);
    keep_readable(text);
    CHECK(error_of(R"({"error": "failed: )" + text + R"("})") == "failed: " + text);
    CHECK(quote_of(text + " password=Hunter22") == text + " password=***");
  }
  CHECK(error_of("token: no peers token: no") == "token: no peers token: ***");
  CHECK(error_of("token: no peers", {"peers"}) == "token: *** ***");
  CHECK(quote_of("key=unshared4711 " + long_name + "4711") == "key=*** ***");
  keep_readable("stale token:");
  CHECK(error_of("stale token: Hunter22") == "stale token: ***");
}

TEST_CASE("environment secrets: those of a local part are hidden in other output and responses") {
  runtime::test::TemporaryFolder folder;
  runtime::EventLoop loop;
  const std::string ready = (folder / "ready").string();
  experiment::PartPlan plan;
  plan.name = "db";
  plan.target = chaos::test::command_target(
      {"env", "DB_PASSWORD=Local-4711", "sh", "-c", "sleep 1000 & : >" + ready + "; wait"});
  Part part(loop, plan, (folder / "log").string());
  REQUIRE(part.ensure_started().ok());
  const auto is_ready = [&] { return std::filesystem::exists(ready); };
  for (int i = 0; i < 6000 && !is_ready(); ++i) ::usleep(10'000);
  CHECK(part.check_signals().ok());
  CHECK(part.end(seconds(60)).ok());
  CHECK(quote_of("no login with Local-4711") == "no login with ***");
  CHECK(workload::error_text({.status = 500, .body = "not Local-4711"}, {}) == "not ***");
}

TEST_CASE("environment secrets: those of a container are hidden in its log") {
  const chaos::test::JsonServer server = engine_with_password("Container-4711");
  const std::unique_ptr<Restarter> container = engine_container("db", server.path());
  REQUIRE(container->look().ok());
  CHECK(container->log_end() == "no login with ***");
}

TEST_CASE("environment secrets: those of a Compose service are hidden in its log") {
  const chaos::test::JsonServer listing = engine_with_password("Listed-4711");
  const Result<compose::Containers> all = compose::EngineApi(listing.path()).containers("shop");
  REQUIRE((all && all->size() == 1));
  CHECK(engine_container("db", listing.path())->log_end() == "no login with ***");

  const chaos::test::JsonServer replacing = engine_with_password("Replaced-4711");
  const compose::EngineApi engine(replacing.path());
  CHECK(engine.log_end(engine.container("db").value()) == "its log ends: no login with ***");
}

TEST_CASE("environment secrets: those that a pod states are hidden, and no Secret is read") {
  runtime::EventLoop loop;
  ApiWithOnePod api;
  kubernetes::PodWatch watch(loop, api, {"/pods"}, "db", [] {});
  REQUIRE(watch.start().ok());
  CHECK(quote_of("no login with Pod-4711 or Init-4711") == "no login with *** or ***");
  CHECK(api.paths == std::vector<std::string>{"/pods"});
}

}  // namespace
}  // namespace roulette::chaos::targets::environment_secrets_test
