// Procedures and upgrades: what a file may say, and what the judge makes of their records.
#include <catch2/catch.hpp>
#include <string>

#include "chaos/base/text/masks.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/experiment/explore_scope.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/input_completion.h"
#include "chaos/experiment/outline.h"
#include "chaos/experiment/schedule.h"
#include "chaos/experiment/system_plan.h"
#include "chaos/explore/cell_source.h"
#include "chaos/explore/programs.h"
#include "chaos/explore/strategy/explore_copies.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/judge/fault_claims.h"

namespace roulette::chaos::judge::procedure_test {
namespace {

using Catch::Matchers::Contains;

constexpr char kProcedure[] = "(procedure reshare)";

std::string file_with(const std::string& keys, const std::string& faults) {
  return R"(title: t
description: d
extensions:
  - name: quorum-roulette
    version: 1
    system:
      parts:
        a: {command: [signer], upgrade: {command: [signer-2]}}
        b: {command: [signer], upgrade: {command: [signer-2]}}
        c: {command: [signer]}
        d: {command: [signer]}
      procedures:
        reshare: {command: [reshare, now], attempts: 2)" +
         keys + R"(}
      signing:
        scheme: bip340
        test_key: "03f43ad62bb41a3880147a684d2654f79d6da7a4cec1b71bba299d83dccaeefb9c"
        quorum: {parts: [a, b, c], threshold: 2}
        request: {url: "http://127.0.0.1:1/sign", body: {digest: "{digest_hex}"}}
    workload: {duration_s: 60, undisturbed_s: 1}
    sequence: {}
    faults: [)" +
         faults + "]\n";
}

constexpr char kReshare[] = "{target: {procedure: reshare}, do: procedure}";

// With `a` in a pod.
std::string file_with_pod(const std::string& upgrade) {
  std::string text = file_with("", "{target: {part: a}, do: upgrade}");
  const std::size_t from = text.find("parts:");
  return text.replace(from, text.find("        b:") - from,
                      "kubernetes: {context: test}\n      parts:\n"
                      "        a: {pods: {namespace: pay, pod: a-0}, upgrade: " +
                          upgrade + "}\n");
}

experiment::Experiment parsed(const std::string& text) {
  const auto read = experiment::parse_experiment(text, "file.yaml");
  INFO((read ? "" : read.error().message));
  REQUIRE(read.ok());
  return *read;
}

// The first cells of the file with `a` in a pod, and `b` with another command.
explore::CellPlan upgrade_cells(const experiment::Experiment& file) {
  const experiment::ExploreScope scope = experiment::explore_scope(file).value();
  const explore::WorkloadCells workload = explore::workload_cells(file);
  const explore::Observation observation;
  explore::CellPlan out = explore::SourcedCells(file, scope, workload, observation).first();
  std::erase_if(out.cells, [](const explore::Cell& cell) {
    return cell.result.id.find("(upgrade)") == std::string::npos;
  });
  return out;
}

experiment::Experiment explored_with_pod(const std::string& image) {
  const std::string text = file_with_pod("{image: '" + image + "'}");
  return parsed(text.substr(0, text.find("    sequence:")));
}

std::string refusal_of(const std::string& keys, const std::string& faults) {
  const auto read = experiment::parse_experiment(file_with(keys, faults), "file.yaml");
  return read ? "accepted" : read.error().message;
}

struct TestStep {
  const char *program, *result;
  std::int64_t from_us, to_us;
};

struct MadeRecords : RunRecords {
  explicit MadeRecords(const std::string& keys = "") {
    experiment = parsed(file_with(keys, kReshare));
    sources.push_back({"faults.ndjson", true, {}, 0});
  }
  [[nodiscard]] const Events& log() const override { return events; }

  FaultRecord& add(const char* kind, const char* victim, std::int64_t from_us, std::int64_t to_us) {
    FaultRecord& fault = faults.emplace_back();
    fault.fault_id = faults.size();
    fault.signal = kind;
    fault.victim = victim;
    fault.fired = true;
    fault.sent_us = from_us;
    fault.ready_us = to_us;
    if (fault::find_fault(kind)->ends_victim()) {
      fault.reaped_us = from_us + 1;
      fault.restarted_us = to_us - 1;
    }
    return fault;
  }

  void add_image_switch(const char* victim, std::int64_t from_us, std::int64_t to_us) {
    add("upgrade", victim, from_us, to_us).seen.lists = {{"images_before", {"sha256:1"}},
                                                         {"images_after", {"sha256:2"}}};
  }

  void add_procedure(const std::vector<TestStep>& steps) {
    record::Seen& seen =
        add("procedure", kProcedure, steps.front().from_us, steps.back().to_us).seen;
    for (const TestStep& step : steps) {
      seen.lists["steps"].emplace_back(step.program);
      seen.lists["results"].emplace_back(step.result);
      const std::string name = "step_" + std::to_string(seen.lists["steps"].size());
      seen.numbers[name + "_from_us"] = step.from_us;
      seen.numbers[name + "_to_us"] = step.to_us;
    }
  }

  // "violated procedure-fails". Each operation succeeds in 1 us, outside `outage`.
  std::string stated(const char* id) {
    const std::string folder = "no-such-folder";
    const RunFacts facts;
    Assessment out{folder, facts, verdict};
    const auto success = [this](std::int64_t from_us) -> std::optional<std::int64_t> {
      if (!outage.contains(from_us, from_us)) return from_us + 1;
      return outage.to == kForever ? std::nullopt : std::optional(outage.to + 1);
    };
    state_fault_claims(*this, success, out);
    const Claim* claim = find_claim(out.stated, id);
    if (claim == nullptr) return "not stated";
    const auto& findings = claim->violations.empty() ? claim->doubts : claim->violations;
    return claim_state_name(claim->state()) + (findings.empty() ? "" : " " + findings.front().code);
  }

  Events events;
  Verdict verdict;
  Interval outage{-2, -1};
};

}  // namespace

TEST_CASE("a fault of a procedure or an upgrade is refused without its command") {
  CHECK_THAT(refusal_of("", "{target: {procedure: other}, do: procedure}"),
             Contains("has no procedure other"));
  CHECK_THAT(refusal_of("", "{target: {part: a}, do: procedure}"),
             Contains("`target: {procedure: NAME}`"));
  CHECK_THAT(refusal_of("", "{target: {procedure: reshare}, signal: SIGKILL}"),
             Contains("`do: procedure`"));
  CHECK_THAT(refusal_of("", "{target: {procedure: reshare}, do: undo-procedure}"),
             Contains("has no `undo`"));
  CHECK_THAT(refusal_of(", on_failure: undo", kReshare), Contains("add `undo`"));
  CHECK_THAT(refusal_of("", "{target: {parts: [a, c]}, do: upgrade}"),
             Contains("part c has no other build"));
}

TEST_CASE("a removed member is outside the quorum, and is probed only after its removal") {
  const std::string probe = "{probe: threshold-enforced}";
  CHECK_THAT(refusal_of(", removes: [c]", kReshare), Contains("take 'c' out"));
  CHECK_THAT(refusal_of(", removes: [e]", kReshare), Contains("no part 'e'"));
  CHECK_THAT(refusal_of(", removes: [d]", probe + ", " + kReshare), Contains("move this probe"));
  CHECK(refusal_of(", removes: [d]", kReshare + (", " + probe)) == "accepted");
}

TEST_CASE("a file with a resharing gets one probe that needs each member") {
  for (const char* keys : {", reshares: true", ", removes: [d]"}) {
    const auto file = experiment::completed(parsed(file_with(keys, kReshare)));
    REQUIRE(file.ok());
    REQUIRE(file->faults.size() == 2);
    CHECK(file->faults.back().probe == "member-rejoins");
    CHECK(experiment::completed(file)->text == file->text);
  }
  CHECK(experiment::completed(parsed(file_with("", kReshare)))->faults.size() == 1);
}

TEST_CASE("a rule keeps its line when an earlier probe becomes two rules") {
  const experiment::Experiment written = parsed(file_with(
      "", "\n      {probe: threshold-enforced},\n      {target: {part: a}, do: upgrade}"));
  const auto file = experiment::completed(written);
  REQUIRE(file.ok());
  REQUIRE(file->faults.size() == 3);
  CHECK(file->faults.at(1).line == written.faults.at(0).line);
  CHECK(file->faults.at(2).line == written.faults.at(0).line + 1);
}

TEST_CASE("a procedure that removes a member is not explored on several copies") {
  const experiment::Experiment file = parsed(file_with(", removes: [d]", kReshare));
  const experiment::ExploreScope scope = experiment::explore_scope(file).value();
  const Status checked = explore::check_copies(file, scope);
  REQUIRE_FALSE(checked.ok());
  CHECK(checked.error().kind == ErrorKind::Usage);
  CHECK_THAT(checked.error().message, Contains("procedure reshare has `removes`"));
}

TEST_CASE("an upgrade of several parts is one fault for each, in the order of the file") {
  const auto schedule =
      experiment::draw_schedule(parsed(file_with("", "{target: {parts: [b, a]}, do: upgrade}")));
  REQUIRE(schedule.instances.size() == 2);
  CHECK(schedule.instances[0].victims == std::vector<targets::Victim>{{"b", "b"}});
  CHECK(schedule.instances[1].victims == std::vector<targets::Victim>{{"a", "a"}});
}

TEST_CASE("an approval shows and binds the commands of procedures and upgrades") {
  const std::string text = file_with("", kReshare);
  const auto locations = experiment::outline_of(parsed(text)).locations;
  CHECK(unmasked(locations.at(kProcedure)) == "runs: reshare now");
  CHECK_THAT(locations.at("a"), Contains("upgrade: signer-2"));
  const std::string target =
      evidence::govern::exploration_facts(parsed(text)).value().at("targets").back();
  CHECK(with_masks_cut(target) == "(procedure reshare) (runs: reshare ***)");
  CHECK(unmasked(target) == "(procedure reshare) (runs: reshare now)");
  for (const std::string word : {"now", "signer-2"}) {
    std::string changed = text;
    changed.replace(changed.find(word), word.size(), "other");
    CHECK(experiment::footprint_of(parsed(changed)).at("basis") !=
          experiment::footprint_of(parsed(text)).at("basis"));
  }
}

TEST_CASE("a procedure fails only by attempts that no other fault met") {
  constexpr char kClaim[] = "procedures-complete";
  MadeRecords run;
  run.add("SIGKILL", "a", 110, 150);
  SECTION("repeated") {
    run.add_procedure({{"command", "timeout", 100, 140}, {"command", "ok", 160, 170}});
    CHECK(run.stated(kClaim) == "shown");
    run.outage = {165, kForever};
    CHECK(run.stated(kClaim) == "open nothing-after-procedure");
  }
  SECTION("one of two attempts was met") {
    run.add_procedure({{"command", "failed", 100, 120}, {"command", "failed", 160, 170}});
    CHECK(run.stated(kClaim) == "open procedure-unfinished");
  }
  SECTION("no attempt was met") {
    run.add_procedure({{"command", "failed", 160, 170}, {"command", "failed", 180, 190}});
    CHECK(run.stated(kClaim) == "violated procedure-fails");
  }
  SECTION("a hang counts at once") {
    run.add_procedure({{"command", "timeout", 160, 170}});
    CHECK(run.stated(kClaim) == "violated procedure-hangs");
  }
  SECTION("before any other fault it does not work yet") {
    run.add_procedure({{"command", "timeout", 10, 20}});
    CHECK(run.stated(kClaim) == "open procedure-never-worked");
  }
}

TEST_CASE("a procedure with a check is complete only when that has succeeded") {
  MadeRecords run(", check: [verify]");
  run.add("SIGKILL", "a", 10, 20);
  SECTION("no check") {
    run.add_procedure({{"command", "ok", 100, 110}});
    CHECK(run.stated("procedures-complete") == "open procedure-unfinished");
  }
  SECTION("a false report") {
    run.add_procedure({{"command", "ok", 100, 110},
                       {"check", "failed", 111, 112},
                       {"check", "failed", 113, 114}});
    CHECK(run.stated("procedures-complete") == "violated procedure-fails");
  }
}

TEST_CASE("a removal is shown only by a probe of the threshold that passed after it") {
  constexpr char kClaim[] = "removed-members-excluded";
  MadeRecords run(", removes: [d]");
  InvariantResult& threshold = run.verdict.invariants.emplace_back();
  threshold.id = "threshold-enforced";
  threshold.status = InvariantStatus::Pass;
  run.add("SIGKILL", "a", 10, 20).probe = threshold.id;
  run.add_procedure({{"command", "ok", 100, 110}});
  CHECK(run.stated(kClaim) == "open removal-not-probed");
  run.add("SIGKILL", "a", 200, 300).probe = threshold.id;
  CHECK(run.stated(kClaim) == "shown");
  threshold.status = InvariantStatus::Inconclusive;
  CHECK(run.stated(kClaim) == "open removal-not-probed");
}

TEST_CASE("two builds work together only if a signature needed members of both") {
  constexpr char kClaim[] = "builds-work-together";
  MadeRecords run;
  CHECK(run.stated(kClaim) == "not stated");
  run.add("upgrade", "a", 100, 200);
  CHECK(run.stated(kClaim) == "open builds-not-mixed");
  run.add("upgrade", "b", 300, 400);
  CHECK(run.stated(kClaim) == "shown");
  run.outage = {300, 400};
  CHECK(run.stated(kClaim) == "open builds-not-mixed");
}

TEST_CASE("a part in containers is upgraded by an image, and any other by a command") {
  const auto refusal = [](const std::string& text) {
    const auto read = experiment::parse_experiment(text, "file.yaml");
    return read ? "accepted" : read.error().message;
  };
  for (const char* keys : {"{}", "{command: [x]}", "{command: [x], image: x}"})
    CHECK_THAT(refusal(file_with_pod(keys)), Contains("`upgrade: {image: NAME}`"));
  CHECK(refusal(file_with_pod("{image: 'a?b'}")) != "accepted");
  std::string local = file_with("", kReshare);
  const std::string command = "command: [signer-2]";
  local.replace(local.find(command), command.size(), "image: x");
  CHECK_THAT(refusal(local), Contains("the run starts this part"));
}

TEST_CASE("an approval binds the image of an upgrade, which needs no signal") {
  const experiment::Experiment file = parsed(file_with_pod("{image: 'signer:2'}"));
  CHECK_THAT(experiment::outline_of(file).locations.at("a"), Contains("upgrade: image signer:2"));
  CHECK(experiment::footprint_of(file).at("basis") !=
        experiment::footprint_of(parsed(file_with_pod("{image: 'signer:3'}"))).at("basis"));
  const experiment::PartPlan part = experiment::with_part_signals(file).parts.front();
  CHECK(part.needs.image == "signer:2");
  CHECK_FALSE(part.signals.term);
}

TEST_CASE("pods need nothing for an upgrade that no fault uses") {
  experiment::Experiment file = parsed(file_with_pod("{image: 'signer:2'}"));
  file.faults.clear();
  CHECK(experiment::with_part_signals(file).parts.front().needs.image.empty());
}

TEST_CASE("an exploration rolls an image out and back, and observes only the start of a command") {
  const explore::CellPlan plan = upgrade_cells(explored_with_pod("signer:2"));
  const auto steps = [](const explore::Cell& cell) {
    std::string out;
    for (const explore::CellRule& rule : cell.rules)
      out += rule.kind + " " + rule.target.name + ";";
    return out + cell.result.reason;
  };
  REQUIRE(plan.cells.size() == 2);
  CHECK(steps(plan.cells[0]) == "upgrade b;downgrade b;upgrade b;downgrade b;");
  CHECK(explore::is_observed(plan.cells[0]));
  CHECK(steps(plan.cells[1]) == "upgrade a;upgrade b;downgrade b;downgrade a;");
  CHECK_FALSE(explore::is_observed(plan.cells[1]));
  REQUIRE(plan.not_planned.size() == 1);
  CHECK_THAT(plan.not_planned.front(), Contains("the new image of a"));
}

TEST_CASE("a continued exploration upgrades pods again, unless the file names a digest") {
  const bool has_tag = GENERATE(true, false);
  const experiment::Experiment file =
      explored_with_pod(has_tag ? "signer:2" : "signer@sha256:" + std::string(64, '0'));
  explore::Exploration exploration;
  exploration.cells = upgrade_cells(file).cells;
  REQUIRE(exploration.cells.size() == 2);
  for (explore::Cell& cell : exploration.cells) cell.result.status = record::CellStatus::Exercised;
  CHECK(explore::reopen_tagged_upgrades(*file.system, exploration) == has_tag);
  CHECK_FALSE(exploration.cells[0].is_open());
  CHECK(exploration.cells[1].is_open() == has_tag);
}

TEST_CASE("a change of image is proven only if no container has kept its digest") {
  const auto defect = [](const std::vector<std::string>& before,
                         const std::vector<std::string>& after) -> std::string {
    fault::FaultFacts facts;
    facts.reaped_us = 1;
    facts.seen.lists = {{"images_before", before}, {"images_after", after}};
    const auto found = fault::find_fault("upgrade")->defect(facts, {});
    return found ? found->code : "none";
  };
  const std::vector<std::string> old{"sha256:1"}, other{"sha256:2"}, both{old[0], other[0]};
  CHECK(defect(old, other) == "none");
  CHECK(defect(old, old) == "image-not-changed");
  CHECK(defect(old, both) == "image-not-changed");
  CHECK(defect(old, {}) == "image-not-changed");
  CHECK(defect({}, other) == "image-not-changed");
}

TEST_CASE("two images work together only by a signature outside the time of any change") {
  constexpr char kClaim[] = "builds-work-together";
  MadeRecords run;
  run.experiment = parsed(file_with_pod("{image: x}"));
  run.add("upgrade", "b", 100, 200);
  run.add("SIGSTOP", "c", 250, 500).restarted_us = 500;
  CHECK(run.stated(kClaim) == "shown");
  run.add_image_switch("a", 300, 400);
  run.outage = {250, 320};  // `a` may have had either image when the next one was made
  CHECK(run.stated(kClaim) == "open builds-not-mixed");
}

}  // namespace roulette::chaos::judge::procedure_test
