// What a comparison makes of one file: shapes, the same moments for all, budgets, expectations, and
// a `compare:` section that is refused with its line.
#include <catch2/catch.hpp>

#include "chaos/cluster/plan/cluster_shape.h"
#include "chaos/engine/comparison/compare.h"
#include "chaos/experiment/schedule.h"
#include "common/crypto/schemes.h"

using namespace roulette;
using namespace roulette::chaos::engine;
using namespace roulette::chaos::experiment;

namespace {

constexpr char kFile[] = R"(title: A comparison
description: One signer a second.
steady-state-hypothesis:
  title: t
  probes:
    - {type: probe, name: p, tolerance: [5, 1000],
       provider: {type: roulette, metric: settled_per_second}}
method: [{type: action, name: quorum-roulette, provider: {type: roulette}}]
rollbacks: []
extensions:
  - name: quorum-roulette
    version: 1
    seed: 7
    cluster: {signers: 5, threshold: 3, coordinators: 2, ledgers: 3}
    workload: {clients: 2, rate_per_s: 5, duration_s: 20, undisturbed_s: 5}
    faults:
      - {target: {role: signer, mode: one}, trigger: {every_ms: 1000, jitter_ms: 200},
         signal: SIGKILL, recover: {how: restart, after_ms: 300}}
      - {target: {role: etcd, index: [1]}, trigger: {at_ms: 9000}, signal: SIGKILL}
    stop: [{metric: error_rate, above: 0.5, for_ms: 1000}]
    floor: {settled: 50, kills: 15}
    require: [no-duplicate-payment, nonce-never-reused]
)";

std::string with(const std::string& more) {
  return kFile + more;
}

std::string replaced_in(std::string text, const std::string& from, const std::string& to) {
  const auto at = text.find(from);
  REQUIRE(at != std::string::npos);
  return text.replace(at, from.size(), to);
}

ComparePlan compare_plan_of(const std::string& text, const std::vector<std::string>& schemes = {}) {
  auto plan = plan_compare(text, "file.yaml", {schemes, {}, {}});
  INFO((plan.ok() ? "" : plan.error().message));
  REQUIRE(plan.ok());
  return std::move(plan).value();
}

const Variant& named(const ComparePlan& plan, const std::string& name) {
  for (const Variant& variant : plan.variants)
    if (variant.name == name) return variant;
  FAIL("no variant " + name);
  return plan.variants.front();
}

void check_compare_refusal(const std::string& text, const std::string& place,
                           const std::string& word, const std::vector<std::string>& schemes = {}) {
  const auto plan = plan_compare(text, "file.yaml", {schemes, {}, {}});
  REQUIRE_FALSE(plan.ok());
  INFO(plan.error().message);
  CHECK(plan.error().kind == ErrorKind::Usage);
  CHECK(plan.error().message.starts_with(place));
  CHECK(plan.error().message.find(word) != std::string::npos);
}

std::vector<std::uint32_t> moments(const Experiment& e) {
  std::vector<std::uint32_t> out;
  for (const FaultInstance& instance : draw_schedule(e).instances)
    out.push_back(instance.at_ms.value_or(0));
  return out;
}

}  // namespace

TEST_CASE("every scheme of the build is a variant, the file's own first, each in its shape") {
  const ComparePlan plan = compare_plan_of(kFile);
  CHECK(plan.variants.size() == crypto::all_schemes().size());
  CHECK(plan.variants.front().name == "frost");
  CHECK(chaos::cluster::cluster_plan(named(plan, "frost-tr").experiment).signers == 5);
  CHECK(chaos::cluster::cluster_plan(named(plan, "frost-tr").experiment).threshold == 3);
  CHECK(chaos::cluster::cluster_plan(named(plan, "musig2").experiment).signers == 5);
  CHECK(chaos::cluster::cluster_plan(named(plan, "musig2").experiment).threshold == 5);
  CHECK(chaos::cluster::cluster_plan(named(plan, "single").experiment).signers == 1);
}

TEST_CASE("all variants are struck at the moments that the file's own schedule draws") {
  const ComparePlan plan = compare_plan_of(kFile);
  const auto own = moments(plan.experiment);
  REQUIRE(own.size() == 15);
  for (const Variant& variant : plan.variants) {
    INFO(variant.name);
    CHECK(moments(variant.experiment) == own);
  }
  const auto drawn = draw_schedule(plan.experiment).instances;
  const auto frost = draw_schedule(named(plan, "frost").experiment).instances;
  const auto single = draw_schedule(named(plan, "single").experiment).instances;
  for (std::size_t i = 0; i < drawn.size(); ++i) {
    CHECK(frost[i].victims == drawn[i].victims);
    const Role role = chaos::cluster::process_of(drawn[i].victims.front()).role;
    const std::uint16_t index = role == Role::Signer ? 0 : 1;
    CHECK(chaos::cluster::process_of(single[i].victims.front()) == ProcessName{role, index});
  }
}

TEST_CASE("a variant bears the file's blows and asks only for what its scheme can show") {
  const ComparePlan plan = compare_plan_of(kFile);
  const Experiment& single = named(plan, "single").experiment;
  CHECK(single.blast_radius.at(0) == std::pair<std::string, std::uint32_t>("signer", 1));
  CHECK(most_down(named(plan, "musig2").experiment, "signer") == 2);
  CHECK(named(plan, "frost").experiment.floor.settled == 50);
  CHECK(single.floor.settled == 1);
  CHECK(single.floor.kills == 15);
  CHECK(single.require == std::vector<std::string>{"no-duplicate-payment"});
  CHECK(named(plan, "musig2").experiment.require.size() == 2);
  for (const Variant& variant : plan.variants) {
    CHECK(variant.experiment.stop.empty());
    CHECK(variant.experiment.steady_state.empty());
    CHECK(variant.experiment.expect == Expectation::Progress);
    CHECK(variant.experiment.seed == 7);
  }
}

TEST_CASE("where the last spare signer is lost for good, the variant expects the refusal") {
  const std::string lost = replaced_in(kFile, "every_ms: 1000, jitter_ms: 200}", "at_ms: 6000}");
  const ComparePlan plan =
      compare_plan_of(replaced_in(lost, "{how: restart, after_ms: 300}", "{how: none}"));
  CHECK(named(plan, "frost").experiment.expect == Expectation::Progress);
  CHECK(named(plan, "musig2").experiment.expect == Expectation::Refusal);
  CHECK(named(plan, "single").experiment.expect == Expectation::Refusal);
  CHECK(named(plan, "single").experiment.floor.settled == 1);
  CHECK(named(plan, "frost").experiment.floor.kills == 2);
}

TEST_CASE("a file may name its variants, and one without etcd leaves etcd's faults out") {
  const ComparePlan plan = compare_plan_of(with(R"(    compare:
      late_ms: 500
      variants:
        - {name: redundant}
        - {name: alone, cluster: {scheme: single, coordinators: 1, log: sqlite, ledgers: 1}}
)"));
  REQUIRE(plan.variants.size() == 2);
  CHECK(plan.late_ms == 500);
  CHECK(plan.variants.front().name == "redundant");
  const Variant alone = named(plan, "alone");
  CHECK(chaos::cluster::cluster_plan(alone.experiment).log == "sqlite");
  CHECK(chaos::cluster::cluster_plan(alone.experiment).etcd == 0);
  CHECK(alone.experiment.faults.size() == 14);
  REQUIRE(alone.notes.size() == 1);
  CHECK(alone.notes[0].find("no etcd") != std::string::npos);
  CHECK(
      compare_plan_of(with("    compare: {variants: [{name: a}, {name: b}]}\n"), {"b"})
          .variants.front().name ==
      "b");
}

TEST_CASE("a compare section that makes no sense is refused with its line") {
  const std::string head = "    compare:\n      variants:\n        - {name: a}\n";
  check_compare_refusal(with(head + "        - {name: a}\n"),
                        "file.yaml:26: ", "defined on line 25");
  check_compare_refusal(with(head + "        - {name: b, clutser: {}}\n"),
                        "file.yaml:26: ", "clutser");
  check_compare_refusal(with(head + "        - {name: b, cluster: {threshold: 2}}\n"),
                "file.yaml:26: variant 'b'", "2t > n");
  check_compare_refusal(with(head + "        - {name: b, cluster: {log: sqlite}}\n"),
                "file.yaml:26: variant 'b'", "ledgers must be 1");
  check_compare_refusal(with("    compare: {late_ms: 0}\n"), "file.yaml:23: ", "late_ms");
  check_compare_refusal(kFile, "--schemes: 'rsa'", "frost", {"rsa"});
  check_compare_refusal(kFile, "--schemes names 'frost' twice", "frost", {"frost", "frost"});
}

TEST_CASE("variants that cannot be are all named, with what can be run without them") {
  const auto refused = [](const std::string& text) {
    const auto plan = plan_compare(text, "file.yaml", {});
    REQUIRE_FALSE(plan.ok());
    CHECK(exit_code(plan.error().kind) == 64);
    return plan.error().message;
  };
  const std::string sealed = replaced_in(kFile, "cluster: {", "cluster: {vault: token, ");
  CHECK(refused(sealed).find("variant 'hsm'") != std::string::npos);
  CHECK(refused(sealed).find(
            "there is no share to seal: remove `vault`\nnothing was run; to skip these "
            "variants, add "
            "--schemes frost,frost-tr,musig2,single") != std::string::npos);
  CHECK(compare_plan_of(sealed, {"frost", "musig2"}).variants.size() == 2);
  const std::string two = refused(with(R"(    compare:
      variants:
        - {name: a}
        - {name: b, cluster: {threshold: 2}}
        - {name: c, cluster: {log: sqlite}}
)"));
  CHECK(two.find("variant 'b'") != std::string::npos);
  CHECK(two.find("variant 'c'") != std::string::npos);
  CHECK(two.ends_with("--schemes a"));
}

TEST_CASE("a log of sqlite is one ledger without etcd, and anything else is refused by line") {
  const auto parsed = [](const std::string& cluster) {
    return parse_experiment(replaced_in(replaced_in(kFile,
                                                    "signers: 5, threshold: 3, coordinators: 2, "
                                                    "ledgers: 3",
                                                    cluster),
                                        "{role: etcd, index: [1]}", "{role: signer}"),
                            "file.yaml");
  };
  const auto good = parsed("log: sqlite, ledgers: 1");
  INFO((good.ok() ? "" : good.error().message));
  REQUIRE(good.ok());
  CHECK(chaos::cluster::cluster_plan(*good).etcd == 0);
  CHECK(chaos::cluster::cluster_plan(*good).ledgers == 1);
  CHECK(most_down(*good, "etcd") == 0);
  CHECK(parsed("log: sqlite").ok());
  const auto three = parsed("log: sqlite, ledgers: 3");
  REQUIRE_FALSE(three.ok());
  CHECK(three.error().message ==
        "file.yaml:14: log: sqlite supports one ledger replica: ledgers must "
        "be 1, not 3");
  const auto etcd = parsed("log: sqlite, ledgers: 1, etcd: 3");
  REQUIRE_FALSE(etcd.ok());
  CHECK(etcd.error().message.find("does not use etcd") != std::string::npos);
}
