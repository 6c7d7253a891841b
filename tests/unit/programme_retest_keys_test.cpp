// Which edits of an experiment file make a retest milder, from the keys that the plug-ins state.
#include <algorithm>
#include <set>
#include <string>
#include <vector>

#include <catch2/catch.hpp>

#include "chaos/base/text/words.h"
#include "chaos/evidence/programme/plan_edits.h"
#include "chaos/experiment/place_kind.h"
#include "chaos/experiment/registry.h"
#include "chaos/experiment/retest_keys.h"
#include "chaos/experiment/subject_plan.h"
#include "chaos/experiment/workload_kind.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme::retest_keys_test {
namespace {

using experiment::KeyRule;
using experiment::KeysOfRule;
using experiment::RetestKeys;
using KeyNames = std::vector<std::string>;

// A change here can let a milder retest close a finding.
constexpr KeysOfRule kPinnedRules[] = {
    {KeyRule::Same,
     "expect require payment.min_amount payment.max_amount payment.customers.fee.up_to"},
    {KeyRule::AtMost,
     "payment.customers.settles_within_s procedures.*.timeout_ms procedures.*.attempts "
     "procedures.*.retry_after_ms parts.*.start_within_s parts.*.ready.timeout_ms "
     "*.request.timeout_ms *.driver.timeout_ms"},
    {KeyRule::AtLeast,
     "payment.success_percent signing.objectives.success_percent signing.least_commitments "
     "round_trip_ms cluster.round_trip_ms blast_radius.*"},
    {KeyRule::Subset,
     "payment.wallet.destinations compose.ignore compose.without kubernetes.ignore"},
    {KeyRule::Switch,
     "signing.conflicting_slots signing.form.low_s payment.customers.balance.available "
     "*.request.idempotent *.driver.idempotent *.driver.status procedures.*.repeatable "
     "parts.*.service.health_check"},
    {KeyRule::Fixed, "steady-state-hypothesis signing.form.recovery_id procedures.*.removes"},
    {KeyRule::Present,
     "payment.status payment.status.failed payment.wallet payment.customers "
     "payment.customers.balance.held signing.form signing.real_messages "
     "signing.real_messages.cosigner_keys procedures.* procedures.*.check parts.*.ready "
     "parts.*.ready.http parts.*.ready.command parts.*.ready.body parts.*.ready.contains "
     "parts.*.data parts.*.upgrade kubernetes.agent leader leader.probes.*"},
    {KeyRule::InBoth, "parts.* taps.* hosts.*"},
    {KeyRule::Unclear, "parts.*.ready.tcp"},
    {KeyRule::KeepsId, "*.request.url *.request.headers *.request.body"},
    {KeyRule::Target,
     "parts.*.pid_file parts.*.systemd parts.*.container parts.*.engine parts.*.host "
     "parts.*.service parts.*.service.name parts.*.service.replica parts.*.pods.namespace "
     "parts.*.pods.workload parts.*.pods.selector parts.*.pods.pod parts.*.pods.container"},
    {KeyRule::Target,
     "compose.file compose.project compose.engine kubernetes.context kubernetes.kubeconfig "
     "kubernetes.namespace kubernetes.release hosts.*.ssh hosts.*.port hosts.*.config taps.*.to"},
    {KeyRule::Unclear,
     "payment.status.paid parts.*.data.dir parts.*.data.disposable parts.*.ready.status "
     "parts.*.pods parts.*.pods.replaceable parts.*.pods.own_grace_period leader.url leader.urls "
     "leader.headers leader.probes.*.http"},
    {KeyRule::Unclear,
     "compose.profiles compose.restart_clients compose.share compose.allow kubernetes.replaceable "
     "kubernetes.agent.runtime_socket leader.command leader.field leader.names "
     "leader.probes leader.probes.*.status leader.probes.*.body leader.probes.*.contains "
     "payment.status.timeout_ms cluster.keys cluster.snapshot_interval cluster.sites "
     "cluster.sites.* cluster.token_patience_ms"},
    {KeyRule::Free,
     "compose.publish compose.up_within_s compose.agent_image kubernetes.disposable_nodes "
     "kubernetes.agent.image kubernetes.agent.namespace hosts.*.identity hosts.*.known_hosts "
     "hosts.*.sudo leader.tls leader.probes.*.tls"},
    {KeyRule::Free,
     "cluster.scheme cluster.vault cluster.client_signatures cluster.signers cluster.threshold "
     "cluster.coordinators cluster.ledgers cluster.etcd cluster.log cluster.nodes cluster.chain "
     "cluster.block_interval_ms"},
    {KeyRule::Free,
     "chain.node.folder chain.node.port chain.node.user chain.node.password chain.node.wallet "
     "payment.status.tls payment.status.http2 payment.status.redirects "
     "payment.customers.*.request.tls payment.customers.*.request.http2 "
     "payment.customers.*.request.redirects"},
    {KeyRule::Unclear,
     "payment.status.url payment.status.urls payment.status.method payment.status.headers "
     "payment.status.body payment.status.unix_socket payment.customers.create.request "
     "payment.customers.balance.request"},
    {KeyRule::Free,
     "payment.paid_within_s payment.wait_for_open_s payment.max_fee payment.max_fee_sat "
     "payment.fee_from_amount payment.fee_from_amount_sat chain.confirmations chain.hold_blocks_s "
     "signing.objectives.outage_ms signing.objectives.p99_ms signing.scheme signing.protocol "
     "signing.quorum.threshold"},
    {KeyRule::Free,
     "parts.*.command parts.*.executable parts.*.start parts.*.before_start parts.*.after_start "
     "parts.*.after parts.*.disposable parts.*.version parts.*.returns_within_ms "
     "parts.*.upgrade.command parts.*.upgrade.image parts.*.service.replicas "
     "parts.*.pods.victims parts.*.pods.at_most parts.*.pods.read_credentials"},
    {KeyRule::Free,
     "via taps.*.listen chain.rpc chain.cookie "
     "chain.tls chain.fund *.request.method *.request.tls *.request.http2 "
     "*.request.unix_socket *.request.redirects *.driver.start_within_s "
     "payment.wallet.range payment.customers.ids signing.test_key signing.first_slot "
     "parts.*.ready.tls"}};

// Each frees what the other restricts, so either order of registration is tested.
const experiment::PlugIn kRivalPlugIns([](experiment::Registry& entries) {
  RetestKeys first, second;
  first.rules = {{KeyRule::Free, "first.* second.limit"}, {KeyRule::AtMost, "second.other"}};
  second.rules = {{KeyRule::Free, "second.other payment.wallet.destinations"},
                  {KeyRule::AtMost, "first.limit second.limit"}};
  entries.add("first rival", first);
  entries.add("second rival", second);
});

KeyRule rule_named(const std::string& key) {
  return rule_of_key(split_at(key, '.'));
}

EvidenceRun run_with_part(const std::string& part) {
  EvidenceRun out;
  out.setup = R"({"parts": {"api": )" + part + "}}";
  return out;
}

SettingEdits part_edits(const std::string& found, const std::string& retest) {
  return setting_edits(run_with_part(found), run_with_part(retest));
}

std::set<std::string> pinned_keys() {
  std::set<std::string> out;
  for (const KeysOfRule& row : kPinnedRules) {
    for (const std::string& key : split_at(row.keys, ' ')) out.insert(key);
  }
  return out;
}

// The keys below `key`, whose schema is `node`. A retest does not look inside a Free one.
KeyNames schema_keys(const json& schema, const json& node, const std::string& key) {
  if (node.contains("$ref"))
    return schema_keys(schema, schema.at(json::json_pointer(node.at("$ref").text().substr(1))),
                       key);
  KeyNames out;
  for (const std::string kind : {"properties", "patternProperties"}) {
    if (!node.contains(kind)) continue;
    for (const auto& [name, inner] : node.at(kind).items()) {
      const std::string below = key + "." + (kind == "properties" ? std::string(name) : "*");
      out.push_back(below);
      if (rule_named(below) == KeyRule::Free) continue;
      for (const std::string& one : schema_keys(schema, inner, below)) out.push_back(one);
    }
  }
  return out;
}

// `pointer`: where the schema describes `key`.
void check_keys_are_pinned(const json& schema, const std::string& pointer, const std::string& key) {
  const std::set<std::string> pinned = pinned_keys();
  const KeyNames keys = schema_keys(schema, schema.at(json::json_pointer(pointer)), key);
  REQUIRE(!keys.empty());
  for (const std::string& one : keys) {
    INFO("decide whether an edit of " << one << " can make a retest milder, and pin its rule");
    CHECK(pinned.contains(one));
  }
}

}  // namespace

TEST_CASE("each built-in key keeps its rule for retests") {
  for (const KeysOfRule& row : kPinnedRules) {
    for (std::string key : split_at(row.keys, ' ')) {
      std::ranges::replace(key, '*', 'x');
      INFO(key);
      CHECK(rule_named(key) == row.rule);
    }
  }
}

TEST_CASE("each key that a part can have has a pinned rule for retests") {
  check_keys_are_pinned(experiment::system_schema(), "/definitions/part", "parts.*");
}

TEST_CASE("each key of a place, the leader and the cluster has a pinned rule for retests") {
  const json schema = experiment::system_schema();
  const std::string system = "/definitions/system/properties/";
  for (const auto& [key, kind] : experiment::registry().all<experiment::PlaceKind>())
    check_keys_are_pinned(schema, system + key, key);
  check_keys_are_pinned(schema, system + "leader", "leader");
  check_keys_are_pinned(experiment::built_in_kind().schema(),
                        "/definitions/roulette/properties/cluster", "cluster");
}

TEST_CASE("a key that nobody has stated is unclear in a retest") {
  for (const char* key : {"store", "store.key", "payment.refused", "chain.driver", "signing.new",
                          "parts.api.ready.new", "procedures.rotate.command", "parts.api.new",
                          "parts.api.pods.new", "parts.api.service.new", "parts.api.upgrade.new"}) {
    INFO(key);
    CHECK(rule_named(key) == KeyRule::Unclear);
  }
}

TEST_CASE("no wildcard frees a key that is added to a section later") {
  for (const std::string section :
       {"compose", "kubernetes", "kubernetes.agent", "hosts.a", "leader", "leader.probes.api",
        "cluster", "chain.node", "payment.status"}) {
    INFO(section);
    CHECK(rule_named(section + ".new") == KeyRule::Unclear);
  }
}

TEST_CASE("a retest may not drop the leader, and another source or name of it is unclear") {
  const auto edits_to = [](const std::string& leader) {
    EvidenceRun found, retest;
    found.setup = R"({"leader": {"url": "http://a/", "names": {"1": "api-1"}}})";
    retest.setup = R"({"leader": )" + leader + "}";
    return setting_edits(found, retest);
  };
  const SettingEdits moved = edits_to(R"({"url": "http://b/", "names": {"1": "api-1"}})");
  CHECK(moved.milder.empty());
  CHECK(moved.unclear == KeyNames{"leader.url"});
  CHECK(edits_to("null").milder == KeyNames{"leader"});
  CHECK(edits_to(R"({"url": "http://a/", "names": {"1": "api-2"}})").unclear ==
        KeyNames{"leader.names.1"});
}

TEST_CASE("no plug-in frees a key that another restricts, whichever is registered first") {
  for (const char* key : {"first.limit", "second.limit", "second.other"}) {
    INFO(key);
    CHECK(rule_named(key) == KeyRule::AtMost);
  }
  CHECK(rule_named("first.address") == KeyRule::Free);
  CHECK(rule_named("payment.wallet.destinations") == KeyRule::Subset);
  CHECK(rule_named("parts.driver.start_within_s") == KeyRule::AtMost);
}

TEST_CASE("an edit of a part that can change what a fault does is unclear in both directions") {
  const auto [one, other, key] = GENERATE(table<std::string, std::string, std::string>({
      {R"({"grace_s": 1})", R"({"grace_s": 60})", "grace_s"},
      {"{}", R"({"limits": {"files": 9}})", "limits.files"},
      {R"({"ready": {"tcp": "a:1"}})", R"({"ready": {"tcp": "a:2"}})", "ready.tcp"},
      {R"({"ready": {"tcp": "a:1"}})", R"({"ready": {"command": ["true"]}})", "ready.tcp"},
      {R"({"pods": {}})", R"({"pods": {"replaceable": true}})", "pods.replaceable"},
  }));
  CHECK(part_edits(one, other).unclear == KeyNames{"parts.api." + key});
  CHECK(part_edits(other, one).unclear == KeyNames{"parts.api." + key});
  CHECK_FALSE(part_edits(one, other).has_other_target);
}

TEST_CASE("an edit of a part that can choose another process is unclear, and is marked as such") {
  const auto [one, other, key] = GENERATE(table<std::string, std::string, std::string>({
      {R"({"pid_file": "/a"})", R"({"pid_file": "/b"})", "pid_file"},
      {R"({"pid_file": "/a"})", R"({"command": ["b"]})", "pid_file"},
      {R"({"systemd": "api@1"})", R"({"systemd": "api@2"})", "systemd"},
      {R"({"container": "0a1b"})", R"({"container": "2c3d"})", "container"},
      {"{}", R"({"engine": "/run/podman.sock"})", "engine"},
      {R"({"host": "a"})", R"({"host": "b"})", "host"},
      {R"({"service": "api"})", R"({"service": "cache"})", "service"},
      {R"({"service": {"name": "api"}})", R"({"service": {"name": "cache"}})", "service.name"},
      {R"({"service": {"replica": 1}})", R"({"service": {"replica": 2}})", "service.replica"},
      {R"({"service": {"later": 1}})", R"({"service": {"later": 2}})", "service.later"},
      {R"({"pods": {"selector": "v=1"}})", R"({"pods": {"selector": "v=2"}})", "pods.selector"},
      {R"({"pods": {"container": "api"}})", R"({"pods": {"container": "log"}})", "pods.container"},
  }));
  for (const SettingEdits& edits : {part_edits(one, other), part_edits(other, one)}) {
    CHECK(edits.unclear == KeyNames{"parts.api." + key});
    CHECK(edits.has_other_target);
  }
}

TEST_CASE("a retest may add a host or log in with another key, but another machine is unclear") {
  EvidenceRun found, retest;
  found.settings = {{"hosts.a", R"({"ssh": "one", "identity": "old"})"}};
  retest.settings = {{"hosts.a", R"({"ssh": "one", "identity": "new"})"},
                     {"hosts.b", R"({"ssh": "two"})"}};
  CHECK(setting_edits(found, retest).unclear.empty());
  retest.settings["hosts.a"] = R"({"ssh": "two"})";
  CHECK(setting_edits(found, retest).unclear == KeyNames{"hosts.a.ssh"});
  CHECK(setting_edits(found, retest).has_other_target);
}

TEST_CASE("a request about customers may use other certificates, but any other edit is unclear") {
  const std::string name = GENERATE("create", "balance");
  const auto with_request = [&name](const std::string& keys) {
    EvidenceRun out;
    out.settings["payment.customers"] = R"({")" + name + R"(": {"request": {)" + keys + "}}}";
    return out;
  };
  const auto unclear_after = [&with_request](const std::string& keys) {
    return setting_edits(with_request(R"("url": "/a")"), with_request(keys)).unclear;
  };
  const std::string request = "payment.customers." + name + ".request.";
  CHECK(unclear_after(R"("url": "/a", "tls": {"ca": "new.pem"})").empty());
  CHECK(unclear_after(R"("url": "/b")") == KeyNames{request + "url"});
  CHECK(unclear_after(R"("url": "/a", "body": {"sat": 9})") == KeyNames{request + "body.sat"});
  CHECK(unclear_after(R"("url": "/a", "then": [{"url": "/b"}])") == KeyNames{request + "then"});
}

TEST_CASE("a retest may have another build, path or image of a part") {
  const auto [found, retest] = GENERATE(table<std::string, std::string>({
      {R"({"command": ["/v1/api"], "version": "1"})",
       R"({"command": ["/v2/api"], "version": {"command": ["/v2/api", "-V"]}})"},
      {R"({"pid_file": "/pid", "executable": "/v1/api", "start": ["/v1/go"]})",
       R"({"pid_file": "/pid", "executable": "/v2/api", "start": ["/v2/go"]})"},
      {R"({"upgrade": {"image": "api:2"}})", R"({"upgrade": {"image": "api:3"}})"},
      {R"({"pods": {"at_most": 3}})", R"({"pods": {"at_most": 4}})"},
  }));
  const SettingEdits edits = part_edits(found, retest);
  CHECK(edits.milder.empty());
  CHECK(edits.unclear.empty());
}

TEST_CASE("fewer pods hit make a retest lighter, and fewer replicas make its system smaller") {
  const EvidenceRun more = run_with_part(R"({"pods": {"victims": 2}, "service": {"replicas": 2}})");
  const EvidenceRun fewer = run_with_part(R"({"pods": {}, "service": {}})");
  CHECK(lightened_key(more, fewer) == "parts.api.pods.victims");
  CHECK(not_kept(more, fewer) == KeyNames{"parts.api.service.replicas"});
  CHECK(lightened_key(fewer, more).empty());
  CHECK(not_kept(fewer, more).empty());
}

TEST_CASE("masked arguments show a change of the system only under one mask key") {
  const auto run = [](const std::string& argument) {
    return run_with_part(R"({"command": ["api", ")" + argument + R"("]})");
  };
  const EvidenceRun found = run("***aaaa" + std::string(28, '1'));
  CHECK(reconfigured_keys(found, run("***aaaa" + std::string(28, '2'))).size() == 1);
  CHECK(reconfigured_keys(found, run("***bbbb" + std::string(28, '2'))).empty());
  CHECK(reconfigured_keys(run("--unmasked"), found).empty());
}

TEST_CASE("only the keys that say how a part or the cluster runs are a change of the system") {
  EvidenceRun found = run_with_part("{}");
  EvidenceRun retest = run_with_part(R"({"command": 1, "executable": 1, "start": 1,
      "before_start": 1, "after_start": 1, "upgrade": 1, "pid_file": 1, "version": 1})");
  KeyNames changed{"parts.api.command", "parts.api.executable", "parts.api.before_start",
                   "parts.api.after_start"};
  found.restarted_parts = {"api"};
  retest.restarted_parts = {"worker"};
  CHECK(reconfigured_keys(found, retest) == changed);
  CHECK(reconfigured_keys(retest, found) == changed);
  retest.restarted_parts.emplace("api");
  changed.emplace_back("parts.api.start");
  CHECK(reconfigured_keys(found, retest) == changed);
  found.fault_victims.emplace("upgrade", "api");
  retest.fault_victims = found.fault_victims;
  changed.emplace_back("parts.api.upgrade");
  CHECK(reconfigured_keys(found, retest) == changed);
  found.setup = R"({"cluster": {"signers": 3}, "parts": {}})";
  CHECK(reconfigured_keys(found, retest) == KeyNames{"cluster"});
}

TEST_CASE("an edited upgrade changes the system only if both runs upgraded that part") {
  EvidenceRun found = run_with_part(R"({"upgrade": {"image": "api:2"}})");
  EvidenceRun retest = run_with_part(R"({"upgrade": {"image": "api:3"}})");
  for (EvidenceRun* run : {&found, &retest}) {
    run->verdict.strength.faults["upgrade"] = 1;
    run->fault_victims.emplace("upgrade", "worker");
    run->fault_victims.emplace("SIGKILL", "api");
  }
  const bool in_found = GENERATE(false, true);
  const bool in_retest = GENERATE(false, true);
  if (in_found) found.fault_victims.emplace("upgrade", "api");
  if (in_retest) retest.fault_victims.emplace("upgrade", "api");
  CHECK(reconfigured_keys(found, retest) ==
        (in_found && in_retest ? KeyNames{"parts.api.upgrade"} : KeyNames{}));
}

TEST_CASE("of an exploration that failed, only the failed runs have started a program") {
  EvidenceRun all;
  const auto add = [&all](const std::string& part, judge::VerdictKind verdict) {
    EvidenceRun run;
    run.marks.emplace_back().verdict = verdict;
    run.fault_victims.emplace("upgrade", part);
    run.restarted_parts.insert(part);
    add_started_programs(run, all);
    all.marks.push_back(run.marks.front());
    CHECK(all.fault_victims.size() == all.restarted_parts.size());
    return KeyNames(all.restarted_parts.begin(), all.restarted_parts.end());
  };
  CHECK(add("a", judge::VerdictKind::Pass) == KeyNames{"a"});
  CHECK(add("b", judge::VerdictKind::Pass) == KeyNames{"a", "b"});
  CHECK(add("c", judge::VerdictKind::Fail) == KeyNames{"c"});
  CHECK(add("d", judge::VerdictKind::Pass) == KeyNames{"c"});
  CHECK(add("e", judge::VerdictKind::Fail) == KeyNames{"c", "e"});
}

}  // namespace roulette::chaos::evidence::programme::retest_keys_test
