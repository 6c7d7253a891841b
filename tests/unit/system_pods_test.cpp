// What the tool makes of pods, as far as no cluster is needed.
#include <csignal>

#include <catch2/catch.hpp>

#include "chaos/experiment/registry.h"
#include "chaos/targets/kubernetes/back_off.h"
#include "chaos/targets/kubernetes/namespace_parts.h"
#include "chaos/targets/kubernetes/nodes/stop_signal.h"
#include "chaos/targets/kubernetes/pod_checks.h"

namespace roulette::chaos::targets::kubernetes::pods_test {
namespace {

ClusterWorkload workload_of(const char* kind, const std::string& name, const char* pod,
                            const char* release = "shop") {
  json object{
      {"metadata", {{"name", name}, {"labels", {{"app.kubernetes.io/instance", release}}}}}};
  object["spec"]["replicas"] = name == "shop-signer" ? 2U : 1U;
  object["spec"]["template"] = {{"metadata", {{"labels", {{"app", name}}}}},
                                {"spec", json::parse(pod)}};
  return read_cluster_workload(kind, object);
}

const experiment::WitnessKind* payment_witness() {
  return &experiment::registry().at<experiment::WitnessKind>("payment");
}

NamespaceContents shop_namespace() {
  const char* plain = R"({"containers": [{"name": "app"}]})";
  NamespaceContents out{"pay", "shop", {}, {}};
  out.workloads = {workload_of("deployment", "shop-api", R"({"containers": [{"name": "istio-proxy"},
        {"name": "app", "volumeMounts": [{"name": "a", "mountPath": "/tmp"}]}],
        "volumes": [{"name": "a", "emptyDir": {}}]})"),
                   workload_of("deployment", "shop-node", R"({"containers": [{"name": "app",
        "args": ["-regtest", "-rpcport=9000"], "ports": [{"name": "rpc", "containerPort": 9000}],
        "volumeMounts": [{"name": "a", "mountPath": "/tmp/chain"}]}],
        "volumes": [{"name": "a", "emptyDir": {}}]})"),
                   workload_of("statefulset", "shop-signer", plain),
                   workload_of("deployment", "other", plain, "other")};
  out.services = {{"btc",
                   "pay",
                   {"10.96.0.7"},
                   json::parse(R"({"app": "shop-node"})"),
                   json::parse(R"([{"port": 80, "targetPort": "rpc"}])")},
                  {"signers", "pay", {}, json::parse(R"({"app": "shop-signer"})"), {}}};
  REQUIRE(out.declare_replaceable({"deployment/shop-api"}).ok());
  REQUIRE(out.narrow({}).ok());
  return out;
}

}  // namespace

TEST_CASE("a release describes its parts and its node, and keeps pods that have data") {
  const json found = shop_namespace().system_keys(json::object(), payment_witness()).value();
  CHECK(found == json::parse(R"x({
    "chain": {"rpc": "http://btc.pay.svc:80", "cookie": "(found)"},
    "via": ["api", "node", "signer"],
    "parts": {
      "api": {"pods": {"namespace": "pay", "workload": "deployment/shop-api", "container": "app",
                       "at_most": 2, "replaceable": true, "own_grace_period": true}},
      "node": {"pods": {"namespace": "pay", "workload": "deployment/shop-node", "at_most": 2,
                        "replaceable": false, "read_credentials": true, "own_grace_period": true},
               "ready": {"tcp": "btc.pay.svc:80"}},
      "signer": {"pods": {"namespace": "pay", "workload": "statefulset/shop-signer", "at_most": 4,
                          "replaceable": true, "own_grace_period": true}}}})x"));
}

TEST_CASE("a Bitcoin node is recognised by its port, its arguments or the name of its image") {
  const auto port_in = [](const experiment::DeclaredContainer& container) {
    return payment_witness()->port_in(container);
  };
  CHECK(port_in({"app", "", {18443}}) == 18443);
  CHECK(port_in({"app", R"(["-regtest"])", {}}) == 18443);
  CHECK(port_in({"docker.io/core/bitcoin:28", R"(["-rpcport=9000"])", {}}) == 9000);
  CHECK(port_in({"docker.io/bitcoin/api", R"(["-rpcport=9000"])", {80}}) == 0);
}

TEST_CASE("a pod is replaceable by itself only if its removal loses no more than a kill") {
  const auto replaceable = [](const std::string& volume, const std::string& mount,
                              const std::string& sidecars = "") {
    const std::string pod = R"({"volumes": [{"name": "a", ")" + volume + R"(": {}}],
        "containers": [{"name": "app", "volumeMounts": [{"name": "a", )" +
                            mount + R"(}]}],
        "initContainers": [)" +
                            sidecars + "]}";
    return workload_of("deployment", "api", pod.c_str()).is_replaceable();
  };
  const std::string writable = R"("mountPath": "/tmp")", kept = "persistentVolumeClaim";
  for (const char* volume : {"emptyDir", "ephemeral", "hostPath"}) {
    CHECK_FALSE(replaceable(volume, writable));
    CHECK(replaceable(volume, R"("readOnly": true)"));
  }
  CHECK(replaceable(kept, writable, R"({"name": "migrate"})"));
  CHECK_FALSE(replaceable(kept, writable, R"({"name": "db", "restartPolicy": "Always"})"));
  CHECK(replaceable(kept, writable, R"({"name": "proxy", "restartPolicy": "Always",
      "securityContext": {"readOnlyRootFilesystem": true}})"));
  CHECK_FALSE(shop_namespace().declare_replaceable({"deployment/none"}).ok());
}

TEST_CASE("a sequence removes a named pod that would lose files only if the file allows it") {
  json pod = json::parse(R"({
    "metadata": {"name": "db-0",
                 "ownerReferences": [{"controller": true, "kind": "StatefulSet", "name": "db"}]},
    "spec": {"volumes": [{"name": "data", "emptyDir": {}}],
             "containers": [{"name": "db", "volumeMounts": [{"name": "data"}]}]}})");
  experiment::SystemPlan system;
  system.sequence.emplace();
  experiment::PartPlan part;
  part.needs.eviction = true;
  const auto checked = [&](std::optional<bool> replaceable) {
    PodsPlan plan;
    plan.replaceable = replaceable;
    part.target.own = plan;
    return check_pods(system, part, {pod_facts(pod, "")});
  };
  const Status refused = checked(std::nullopt);
  REQUIRE_FALSE(refused.ok());
  CHECK_THAT(refused.error().message, Catch::Contains("would lose the volume data"));
  CHECK(checked(true).ok());
  pod["spec"]["volumes"][0] = {{"name", "data"}, {"persistentVolumeClaim", json::object()}};
  CHECK(checked(std::nullopt).ok());
}

TEST_CASE("the file's own keys shape the description of a namespace") {
  NamespaceContents space = shop_namespace();
  const json parts = space
                         .system_keys(json::parse(R"({
    "chain": {"rpc": "http://btc:80", "cookie": "own"},
    "parts": {"front": {"pods": {"workload": "deployment/shop-api"}}},
    "quorum": ["signer-0"], "urls": ["http://shop-signer-1.signers:7/sign"]})"),
                                      payment_witness())
                         .value()
                         .at("parts");
  CHECK_FALSE(parts.contains("api"));
  CHECK(parts.at("node").at("ready").at("tcp") == "btc:80");
  CHECK_FALSE(parts.at("node").at("pods").contains("read_credentials"));
  CHECK(parts.at("signer-0").at("pods").at("pod") == "shop-signer-0");
  CHECK(parts.at("signer-1").at("ready").at("tcp") == "shop-signer-1.signers:7");
  CHECK_FALSE(space.narrow({"deployment/none"}).ok());
  REQUIRE(space.narrow({"deployment/shop-node"}).ok());
  CHECK_FALSE(space.system_keys(json::object(), payment_witness()).ok());
  CHECK(space.system_keys(json::object(), nullptr).ok());
}

TEST_CASE("an address that a pod calls is named by its Service") {
  const NamespaceContents space = shop_namespace();
  const json pods = json::parse(R"([{"metadata": {"labels": {"app": "shop-signer"}},
    "spec": {"hostname": "shop-signer-1", "subdomain": "signers"},
    "status": {"podIPs": [{"ip": "10.1.0.4"}]}}])");
  CHECK(space.server_at("10.96.0.7:80", pods).value().to == "btc.pay.svc:80");
  CHECK(space.server_at("10.1.0.4:7", pods).value().to == "shop-signer-1.signers.pay.svc:7");
  CHECK_FALSE(space.server_at("10.1.0.5:7", pods));
  CHECK(space.full_address("btc.pay.svc.cluster.local:80") == "btc.pay.svc:80");
  CHECK(space.full_address("btc.other:80").empty());
}

TEST_CASE("no Service that leads to an ignored workload gets a tap, unless that is the node") {
  NamespaceContents space = shop_namespace();
  const json pods = json::parse(R"([{"metadata": {"labels": {"app": "shop-signer"}},
    "status": {"podIPs": [{"ip": "10.1.0.4"}]}}])");
  const std::vector<std::string> ignored{"deployment/shop-node", "statefulset/shop-signer"};
  SECTION("the file names the node's Service, a forwarded port, or nothing") {
    const std::string node = GENERATE(as<std::string>{}, "btc:80", "127.0.0.1:18443", "");
    REQUIRE(space.narrow(ignored, node).ok());
    CHECK(space.server_at("10.96.0.7:80", pods).value().to == "btc.pay.svc:80");
    CHECK_FALSE(space.server_at("10.1.0.4:7", pods));
  }
  SECTION("the file names another workload as the node") {
    REQUIRE(space.narrow(ignored, "signers:7").ok());
    CHECK_FALSE(space.server_at("10.96.0.7:80", pods));
    CHECK(space.server_at("10.1.0.4:7", pods).value().to == "signers.pay.svc:7");
  }
}

TEST_CASE("only a probe that the container itself serves proves a pod's return") {
  const auto probe = [](const char* container) {
    return serving_probe(json::parse(container), false);
  };
  CHECK(probe(R"({"readinessProbe": {"httpGet": {"port": 80}}})") == "httpGet");
  CHECK(probe(R"({"readinessProbe": {"tcpSocket": {}}, "startupProbe": {"exec": {}}})") == "exec");
  CHECK(probe(R"({"readinessProbe": {"tcpSocket": {}}, "livenessProbe": {"exec": {}}})").empty());
  CHECK(probe(R"({"readinessProbe": {"httpGet": {"host": "other"}}})").empty());
  const auto beside_proxy = [](const char* list, const json& port) {
    json pod = json::parse(R"({"spec": {"containers": [{"ports": [{"containerPort": 80}]}]}})");
    pod["spec"]["containers"][0]["readinessProbe"]["httpGet"]["port"] = port;
    pod["spec"][list].push_back({{"name", "proxy"}, {"restartPolicy", "Always"}});
    pod["spec"]["containers"][0]["name"] = "app";
    const PodFacts facts = pod_facts(pod, "app");
    return serving_probe(facts.spec, facts.has_neighbours);
  };
  for (const char* list : {"containers", "initContainers"}) {
    CHECK(beside_proxy(list, 80) == "httpGet");
    CHECK(beside_proxy(list, "web") == "httpGet");
    CHECK(beside_proxy(list, 15020).empty());
  }
}

TEST_CASE("a stop signal is read as container runtimes write it") {
  for (const char* name : {"SIGINT", "int", "2"}) CHECK(stop_signal_number(name) == SIGINT);
  CHECK(stop_signal_number("SIGRTMIN+3") == SIGRTMIN + 3);
  for (const char* name : {"", "0", "SIG", "SIGNOPE", "99"}) CHECK_FALSE(stop_signal_number(name));

  const auto field = [](char key, const std::string& value) {
    return std::string{key, static_cast<char>(value.size())} + value;
  };
  const auto status = [&](const std::string& info) {
    return std::string(5, '\0') + field('\x0a', "an image") +
           field('\x12', field('\x0a', "info") + field('\x12', info));
  };
  const std::string body = status(R"({"imageSpec": {"config": {"StopSignal": "SIGQUIT"}}})");
  CHECK(stop_signal_in_status(body).value() == "SIGQUIT");
  CHECK(stop_signal_in_status(status(R"({"imageSpec": {}})")).value().empty());
  for (std::size_t size = 0; size < body.size(); ++size)
    CHECK_FALSE(stop_signal_in_status(body.substr(0, size)).ok());
}

TEST_CASE("a container is backed off only if it was restarted before, and stays down") {
  const auto restarts = GENERATE(0U, 1U);
  const auto back_after_s = GENERATE(2, 10);
  PodFacts pod;
  pod.uid = "a";
  pod.container_id = "old";
  pod.restarts = restarts;
  BackOffs back_offs;
  back_offs.note_kill(pod);
  record::OwnDelayLog stalls;
  std::size_t reported = back_offs.look({pod}, Instant{}, stalls).size();
  pod.ends["old"] = {};
  for (int s = 0; s <= back_after_s; ++s) {
    pod.container_id = s < back_after_s ? "" : "new";
    reported += back_offs.look({pod}, Instant{} + seconds(100 + s), stalls).size();
  }
  std::int64_t lost_us = 0;
  for (const record::OwnDelay& stall : stalls.take()) lost_us += stall.lost_us;
  const bool is_backed_off = restarts > 0 && back_after_s == 10;
  CHECK(reported == (is_backed_off ? 1U : 0U));
  CHECK(lost_us == (is_backed_off ? seconds(9).us : 0));
  CHECK_FALSE(back_offs.is_watching());
}

}  // namespace roulette::chaos::targets::kubernetes::pods_test
