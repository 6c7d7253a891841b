// A test key that is read from a file or a URL.
#include "chaos/workload/signing/back_pressure.h"
#include "chaos/workload/signing/child_keys.h"
#include "chaos/workload/signing/key_source.h"

#include <atomic>
#include <fstream>

#include <catch2/catch.hpp>

#include "chaos/workload/signing/series_memory.h"
#include "tests/unit/runtime_fixture.h"
#include "tests/unit/scripted_server.h"

namespace roulette::chaos::workload::signing {
namespace {

const std::string kSourcedKey = "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798";
const std::string kReplacedKey = "f9308a019258c31049344f85f89d5229b531c845836f99b08601f113bce036f9";

experiment::SystemPlan signer_with_key(const json& source, const char* part = "command") {
  json system = json::parse(R"({"signing": {"scheme": "bip340",
    "quorum": {"parts": ["a"], "threshold": 1}, "request": {"url": "http://a/{digest_hex}"}}})");
  system["parts"]["a"][part] = std::string(part) == "command" ? json::array({"a"}) : json("a");
  system["signing"]["test_key"] = source;
  return experiment::read_system(system);
}

}  // namespace

TEST_CASE("a key from a URL is recorded in the terms, from which the judge takes it") {
  using runtime::test::ScriptedServer;
  const ScriptedServer server([](std::size_t) {
    return ScriptedServer::Reply{ScriptedServer::response(200, R"({"k": ")" + kSourcedKey + "\"}")};
  });
  const experiment::SystemPlan written = signer_with_key({{"url", server.url()}, {"field", "/k"}});
  REQUIRE_FALSE(experiment::defect_of(written).has_value());
  experiment::SystemPlan ran = written, judged = written;
  ran.workload = std::make_shared<SigningPlan>(with_key_read(signing_plan(written), "").value());
  const json terms = json::parse(experiment::terms_json(ran));
  CHECK(terms.at("signing").at("public_key").text() == kSourcedKey);
  judged.workload = written.workload->with_recorded_terms(terms).value();
  CHECK(experiment::terms_json(judged) == experiment::terms_json(ran));
  CHECK_FALSE(written.workload->with_recorded_terms(json::object()).ok());
}

TEST_CASE("a key's URL is asked again while its member may be waiting for a leader") {
  using runtime::test::ScriptedServer;
  const int status = GENERATE(307, 429, 503, 403);
  std::atomic<int> asked = 0;
  const ScriptedServer server([&](std::size_t) {
    return ScriptedServer::Reply{
        ScriptedServer::response(asked++ == 0 ? status : 200, kSourcedKey)};
  });
  const experiment::SystemPlan system = signer_with_key({{"url", server.url()}});
  CHECK(with_key_read(signing_plan(system), "").ok() == (status != 403));
  CHECK(asked == (status == 403 ? 1 : 2));
}

TEST_CASE("a series does not go on under another key") {
  const runtime::test::TemporaryFolder folder;
  const experiment::SystemPlan system = signer_with_key({{"file", (folder / "key").string()}});
  const auto reads = [&](const std::string& key, const std::string& series) {
    std::ofstream(folder / "key") << key << "\n";
    return with_key_read(signing_plan(system), folder / series).ok();
  };
  CHECK_FALSE(reads("not a key", "one"));
  CHECK(reads(kSourcedKey, "one"));
  CHECK(reads(kSourcedKey, "one"));
  CHECK(reads("\xef\xbb\xbf" + kSourcedKey + "\r", "one"));
  CHECK_FALSE(reads(kReplacedKey, "one"));
  CHECK(reads(kReplacedKey, "two"));
}

TEST_CASE("a key of a series keeps its cosigners, its threshold and its form of message") {
  const std::string third = "c6047f9441ed7d6d3045406e95c07cd85c778e4b8cef3ca7abac09b95c709ee5";
  const std::string fourth = "e493dbf1c10d80f3581e4904930b1404cc6c13900ee0758474fa94abe8c4cd13";
  const runtime::test::TemporaryFolder folder;
  int runs = 0;
  const auto joins = [&](const SigningPlan& plan, bool signs) {
    SeriesMemory memory(plan, test_key_of(plan).value(),
                        folder / ("run-" + std::to_string(++runs)));
    if (!memory.open(folder / "series")) return false;
    if (signs) REQUIRE(memory.keep_keys().ok());
    return true;
  };
  const auto multisig = [](const std::string& test_key, std::vector<std::string> cosigners) {
    SigningPlan plan;
    plan.scheme = "bip340";
    plan.test_key = test_key;
    plan.quorum.threshold = 2;
    plan.real_messages = MessagePlan{true, "sha256", std::nullopt, std::move(cosigners)};
    return plan;
  };
  const SigningPlan plan = multisig(kSourcedKey, {kReplacedKey, third});
  CHECK(joins(multisig(kSourcedKey, {fourth, third}), false));  // a mistake, which signs nothing
  CHECK(joins(plan, true));
  CHECK(joins(multisig(kSourcedKey, {third, kReplacedKey}), true));
  CHECK_FALSE(joins(multisig(kSourcedKey, {fourth, third}), true));
  CHECK_FALSE(joins(multisig(fourth, {kReplacedKey, third}), true));
  CHECK_FALSE(joins(multisig(third, {kReplacedKey, kSourcedKey}), true));
  CHECK(joins(multisig(fourth, {}), true));  // no earlier run had this key
  SigningPlan other_threshold = plan, other_hash = plan, test_digests = plan;
  other_threshold.quorum.threshold = 3;
  other_hash.real_messages->hash = "sha256d";
  test_digests.real_messages.reset();
  CHECK_FALSE(joins(other_threshold, true));
  CHECK_FALSE(joins(other_hash, true));
  CHECK_FALSE(joins(test_digests, true));
}

TEST_CASE("the servers of the key and of redirects are among those that a run calls") {
  const json system = json::parse(R"({"parts": {}, "signing": {"scheme": "bip340",
    "test_key": {"url": "http://keys/"}, "quorum": {"parts": ["a"], "threshold": 1},
    "request": {"url": "http://a/{digest_hex}", "redirects": ["http://b"]}}})");
  CHECK(experiment::called_hosts(experiment::read_system(system)) ==
        std::vector<std::string>{"a", "b", "keys"});
}

TEST_CASE("a signer that the run does not start gives its own key only if that is declared") {
  json source;
  source[GENERATE(as<std::string>{}, "url", "file")] = "http://a/key";
  CHECK(experiment::defect_of(signer_with_key(source, "systemd")).value_or(PlanDefect{}).pointer ==
        "/signing/test_key");
  source["worthless"] = true;
  CHECK_FALSE(experiment::defect_of(signer_with_key(source, "systemd")).has_value());
}

}  // namespace roulette::chaos::workload::signing

TEST_CASE("a child key is that of BIP 32's second test vector, and no hardened step is taken") {
  namespace signing = roulette::chaos::workload::signing;
  const auto children = signing::ChildKeys::parse(
      roulette::chaos::signature::Scheme::EcdsaSecp256k1,
      "xpub661MyMwAqRbcFW31YEwpkMuc5THy2PSt5bDMsktWQcFF8syAmRUapSCGu8ED9W6oDMSgv6Zz8idoc4a6mr8BDzT"
      "JY47LJhkJ8UB7WEGuduB",
      "m/*");
  REQUIRE(children.ok());
  CHECK(roulette::to_hex(children->key(0).bytes()) ==
        "02fc9e5af0ac8d9b3cecfe2a888e2117ba3d089d8585886c9c826b6b22a98d12ea");
  CHECK(signing::is_derivation_pattern("m/0/*"));
  for (const char* pattern : {"m/0'/*", "m/2147483648/*", "m/0", "m/*/*"})
    CHECK_FALSE(signing::is_derivation_pattern(pattern));
}

TEST_CASE("a 429 halves the load, holds it for a bounded time, and signatures restore it") {
  using roulette::seconds;
  roulette::chaos::workload::signing::BackPressure pressure(seconds(4));
  const roulette::Instant start = roulette::Instant{} + seconds(100);
  CHECK(pressure.note_rejection(seconds(30), start) == seconds(2));
  CHECK(pressure.percent() == 50);
  CHECK_FALSE(pressure.admit(start + seconds(1)));
  CHECK(pressure.admit(start + seconds(2)));
  for (int i = 2; i < 6; ++i) pressure.note_signature(start + seconds(i));
  CHECK(pressure.percent() == 100);
}
