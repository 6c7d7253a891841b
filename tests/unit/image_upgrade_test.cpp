// Another image for a part: what the engine and the API server are asked, and in which order.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/targets/compose/replacement.h"
#include "chaos/targets/kubernetes/pod_images.h"
#include "chaos/targets/system/part.h"
#include "tests/unit/json_server.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos::targets::image_upgrade_test {
namespace {

using Catch::Matchers::Contains;
using chaos::test::JsonServer;
using Lines = std::vector<std::string>;

// ---- Compose ----

constexpr char kOldImage[] = R"({"Config": {"Entrypoint": ["start"], "Cmd": ["serve"], "User": "",
  "Env": ["VERSION=1"], "Healthcheck": {"Test": ["CMD", "well"]}}})";

constexpr char kInspectedByDocker[] = R"({
  "Id": "0123456789abcdef", "Name": "/shop-db-1", "Image": "sha256:01",
  "State": {"Status": "exited", "Pid": 0},
  "Config": {"Hostname": "0123456789ab", "Image": "db:1", "Entrypoint": ["start"], "Cmd": ["serve"],
    "User": "1000", "Env": ["VERSION=1", "OWN=x"], "Volumes": {"/cache": {}}, "StopTimeout": 20,
    "Healthcheck": {"Test": ["CMD", "well"]}, "Labels": {"com.docker.compose.service": "db"}},
  "HostConfig": {"NetworkMode": "front", "Binds": ["shop_data:/data:rw"],
    "Mounts": [{"Type": "volume", "Target": "/log"}]},
  "Mounts": [{"Type": "volume", "Name": "shop_data", "Destination": "/data", "RW": true},
    {"Type": "volume", "Name": "aa", "Destination": "/log", "RW": true},
    {"Type": "volume", "Name": "bb", "Destination": "/cache", "RW": true}],
  "NetworkSettings": {"Networks": {"back": {"Aliases": ["db", "0123456789ab"], "IPAddress": "1"},
    "front": {"Aliases": ["db"], "IPAMConfig": {"IPv4Address": "10.0.0.9"}}}}})";

json inspected(const char* changes = "{}") {
  json out = json::parse(kInspectedByDocker);
  out.merge_patch(json::parse(changes));
  return out;
}

compose::ReplacementPlan replacement_with(const char* changes) {
  return compose::plan_replacement(inspected(changes), json::parse(kOldImage), "db:2");
}

// It has the containers `old` and `new`, and fails each request that contains `failing`.
JsonServer engine_with(const char* old_changes, const std::string& failing = "(none)") {
  return JsonServer([old_changes, failing](const std::string& request) {
    if (request.find(failing) != std::string::npos) return json();
    if (request == "GET /containers/old/json") return inspected(old_changes);
    if (request.starts_with("GET /images/")) return json::parse(kOldImage);
    return inspected(R"({"Id": "new"})");
  });
}

// ---- Kubernetes ----

class ApiAt final : public kubernetes::KubernetesApi {
 public:
  explicit ApiAt(std::string socket) : socket_(std::move(socket)) {}
  CurlRequest prepared(const std::string& method, const std::string& path,
                       const json& body) const override {
    return {.method = method,
            .url = "http://localhost" + path,
            .body = body.dump(),
            .unix_socket = socket_};
  }
  Lines kubectl() const override { return {"kubectl"}; }
  Result<kubernetes::ApiAnswer> request(const std::string&, const std::string&,
                                        const json&) override {
    return unused();
  }
  Status may(const std::string&, const std::string&, const std::string&) override {
    return unused();
  }
  Result<std::vector<json>> pods(const kubernetes::PodsPlan&) override { return unused(); }
  std::string server() const override { return socket_; }
  std::string version() const override { return ""; }

 private:
  static Error unused() { return {ErrorKind::Internal, "the test does not expect this call"}; }
  std::string socket_;
};

json pod_object(const char* image, const char* old_image = nullptr) {
  json out = json::parse(R"({"metadata": {"name": "db-0", "uid": "u"},
    "spec": {"restartPolicy": "Always", "containers": [{"name": "db"}]}})");
  out["spec"]["containers"][0]["image"] = image;
  if (old_image != nullptr)
    out["metadata"]["annotations"]["old-image.quorum-roulette/db"] = old_image;
  return out;
}

kubernetes::PodFacts pod_with(const char* image, const char* old_image = nullptr) {
  return kubernetes::pod_facts(pod_object(image, old_image), "");
}

experiment::PartPlan pod_part(const char* upgrade) {
  experiment::PartPlan out;
  kubernetes::PodsPlan pods;
  pods.name_space = "pay";
  out.target.own = pods;
  out.needs.image = upgrade;
  return out;
}

std::string refusal_in(const Status& status) {
  return status ? "accepted" : status.error().message;
}

// ---- a part ----

// Its containers end and return at once.
class ThreeReplicas final : public PartControl, public ReplacesImages, public ReportsReadiness {
 public:
  Result<Incarnation> find() override { return Incarnation{std::to_string(starts), "replicas"}; }
  Status check_signals() override { return {}; }
  Result<Incarnation> signal(int /*number*/) override { return find(); }
  std::string survivors() override { return ""; }
  Status ready(const Incarnation& /*now*/) override {
    if (std::ranges::count(running, "broken") == 0) return {};
    return Error{ErrorKind::Preflight, "it is broken"};
  }
  bool lacks_image(const std::string& image) const override { return images() != std::set{image}; }
  Result<Incarnation> replace_image(const std::string& image) override {
    *std::ranges::find_if(running, [&image](const std::string& one) { return one != image; }) =
        image;
    return Incarnation{std::to_string(starts++), "a replica"};
  }
  std::set<std::string> images() const override { return {running.begin(), running.end()}; }
  std::string restore_by_hand() const override { return ""; }

  Lines running{"", "", ""};
  int starts = 0;
};

}  // namespace

TEST_CASE("a replacement keeps the volumes, names and own settings of its container") {
  const compose::ReplacementPlan plan = replacement_with("{}");
  CHECK(plan.create == json::parse(R"({
    "Image": "db:2", "User": "1000", "Env": ["OWN=x"], "StopTimeout": 20,
    "Labels": {"com.docker.compose.service": "db", "quorum-roulette.replaces": "shop-db-1"},
    "HostConfig": {"NetworkMode": "front", "Binds": ["shop_data:/data:rw"], "Ulimits": null,
      "Mounts": [{"Type": "volume", "Target": "/log", "Source": "aa"},
                 {"Type": "volume", "Target": "/cache", "Source": "bb", "ReadOnly": false}]},
    "NetworkingConfig": {"EndpointsConfig": {"front": {"Aliases": ["db", "shop-db-1"],
      "IPAMConfig": {"IPv4Address": "10.0.0.9"}, "Links": null, "DriverOpts": null}}}})"));
  CHECK(plan.networks == json::parse(R"({"back": {"Aliases": ["db", "shop-db-1"],
    "IPAMConfig": null, "Links": null, "DriverOpts": null}})"));
  const json own =
      replacement_with(R"({"Config": {"Entrypoint": ["env"], "Hostname": "db"}})").create;
  for (const char* key : {"Entrypoint", "Cmd", "Hostname"}) CHECK(own.contains(key));
}

TEST_CASE("a replacement does not inherit what Podman has filled in") {
  const json create = replacement_with(R"({
    "Config": {"StopSignal": "15", "WorkingDir": "/", "Env": ["HOSTNAME=0123456789ab"]},
    "HostConfig": {"NetworkMode": "bridge", "Ulimits": [{"Name": "RLIMIT_NOFILE"}]}})")
                          .create;
  for (const char* key : {"StopSignal", "WorkingDir"}) CHECK_FALSE(create.contains(key));
  CHECK(create.at("Env").empty());
  CHECK(create.at("HostConfig").at("NetworkMode").text() == "back");
  CHECK(create.at("HostConfig").at("Ulimits").front().at("Name").text() == "nofile");
}

TEST_CASE("a container is replaced only after it has stopped, and the original is never removed") {
  const std::string stop = "POST /containers/old/stop?t=20";
  const Lines upgrade{stop, "POST /containers/create?name=shop-db-1-upgrade",
                      "POST /networks/back/connect"};
  const auto replace = [](const JsonServer& engine, const char* current, const char* image) {
    const auto next =
        compose::replace_container(compose::EngineApi(engine.path()), "old", current, image);
    return next ? next->id : next.error().message;
  };
  SECTION("an upgrade") {
    JsonServer engine = engine_with("{}");
    CHECK(replace(engine, "old", "db:2") == "new");
    CHECK(engine.changes() == upgrade);
  }
  SECTION("a downgrade") {
    JsonServer engine = engine_with(R"({"Id": "old"})");
    CHECK(replace(engine, "new", "") == "old");
    CHECK(engine.changes() ==
          Lines{"POST /containers/new/stop?t=20", "DELETE /containers/new?force=1"});
  }
  SECTION("the original runs on") {
    JsonServer engine = engine_with(R"({"State": {"Status": "running"}})");
    CHECK_THAT(replace(engine, "old", "db:2"), Contains("it is running"));
    CHECK(engine.changes() == Lines{stop});
  }
  SECTION("a network is missing") {
    JsonServer engine = engine_with("{}", "/connect");
    CHECK_THAT(replace(engine, "old", "db:2"), Contains("HTTP 404"));
    CHECK(engine.changes().back() == "DELETE /containers/new");
  }
}

TEST_CASE("one request changes the image of a pod and notes the old one") {
  const auto patch = [](const kubernetes::PodFacts& pod, const char* image) {
    return json::parse(kubernetes::image_request(ApiAt(""), {}, pod, image).body);
  };
  CHECK(patch(pod_with("db:1"), "db:2") == json::parse(R"({
    "metadata": {"uid": "u", "annotations": {"old-image.quorum-roulette/db": "db:1"}},
    "spec": {"containers": [{"name": "db", "image": "db:2"}]}})"));
  CHECK(patch(pod_with("db:2", "db:1"), "") == json::parse(R"({
    "metadata": {"uid": "u", "annotations": {"old-image.quorum-roulette/db": null}},
    "spec": {"containers": [{"name": "db", "image": "db:1"}]}})"));
}

TEST_CASE("pods get an image one by one, but all that are not ready get the old one at once") {
  std::vector<kubernetes::PodFacts> pods(3, pod_with("db:2", "db:1"));
  pods.front().ready = true;
  const auto unready = kubernetes::next_pods(pods, "");
  CHECK(unready.size() == 2);
  CHECK(std::ranges::none_of(unready, &kubernetes::PodFacts::ready));
  for (kubernetes::PodFacts& pod : pods) pod.ready = true;
  CHECK(kubernetes::next_pods(pods, "").size() == 1);
  CHECK(kubernetes::next_pods({pod_with("db:1"), pod_with("db:1")}, "db:2").size() == 1);
}

TEST_CASE("a run refuses a pod that a killed run has left upgraded, and says how to undo that") {
  const ApiAt api("");
  CHECK_THAT(refusal_in(kubernetes::check_images(api, pod_part(""), {pod_with("db:2", "db:1")})),
             Contains("kubectl --namespace=pay set image pod/db-0 db=db:1"));
  CHECK(kubernetes::check_images(api, pod_part(""), {pod_with("db:1", "db:1")}).ok());
}

TEST_CASE("the upgrade of a pod is tried as a dry run before the load") {
  const auto refusal = [](const json& answer, const kubernetes::PodFacts& pod) {
    JsonServer server([&answer](const std::string& /*request*/) { return answer; });
    const Status checked = kubernetes::check_images(ApiAt(server.path()), pod_part("db:2"), {pod});
    for (const std::string& request : server.changes())
      CHECK(request == "PATCH /api/v1/namespaces/pay/pods/db-0?dryRun=All");
    return refusal_in(checked);
  };
  const json changed = pod_object("db:2", "db:1");
  kubernetes::PodFacts pod = pod_with("db:1");
  CHECK(refusal(changed, pod) == "accepted");
  CHECK_THAT(refusal(json(), pod), Contains("HTTP 404"));
  CHECK_THAT(refusal(pod_object("db:2"), pod), Contains("an admission policy"));
  CHECK_THAT(refusal(changed, pod_with("db:2")), Contains("that image already"));
  pod.restart_policy = "OnFailure";
  CHECK_THAT(refusal(changed, pod), Contains("use Always"));
}

TEST_CASE("an image that cannot be pulled ends the wait for its pod") {
  kubernetes::PodFacts pod = pod_with("db:2", "db:1");
  pod.waiting = "CrashLoopBackOff";
  CHECK(kubernetes::check_pulled({pod}).ok());
  pod.waiting = "ErrImagePull";
  CHECK_THAT(refusal_in(kubernetes::check_pulled({pod})), Contains("cannot get the image db:2"));
}

TEST_CASE("each replica gets its image only when the one before it is ready") {
  const std::string image = GENERATE("new", "broken");
  runtime::EventLoop loop;
  experiment::PartPlan plan;
  plan.target.runs_probes = true;
  Part part(loop, plan, std::make_unique<ThreeReplicas>());
  std::optional<bool> is_back;
  part.roll_to(image, milliseconds(50),
               [&is_back](const Result<Incarnation>& now) { is_back = now.ok(); });
  REQUIRE(loop.run_until([&is_back] { return is_back.has_value(); }, seconds(60)));
  CHECK(is_back == std::optional(image == "new"));
  CHECK(part.control().as<ThreeReplicas>()->running ==
        (image == "new" ? Lines{"new", "new", "new"} : Lines{"broken", "", ""}));
}

TEST_CASE("a rollout that is stopped replaces no further replica") {
  runtime::EventLoop loop;
  experiment::PartPlan plan;
  plan.target.runs_probes = true;
  Part part(loop, plan, std::make_unique<ThreeReplicas>());
  bool is_back = false;
  part.roll_to("new", seconds(60), [&is_back](const Result<Incarnation>&) { is_back = true; });
  part.stop_rolling();
  REQUIRE(loop.run_until([&is_back] { return is_back; }, seconds(60)));
  CHECK(part.control().as<ThreeReplicas>()->running == Lines{"new", "", ""});
}

}  // namespace roulette::chaos::targets::image_upgrade_test
