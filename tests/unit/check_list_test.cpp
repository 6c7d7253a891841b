// The judge around a list of checkers that knows nothing of payments.
#include <catch2/catch.hpp>
#include <filesystem>
#include <functional>

#include "chaos/judge/checker.h"
#include "chaos/judge/fault_proof.h"
#include "chaos/judge/record_reader.h"
#include "chaos/judge/stated_verdict.h"
#include "common/json/json.h"
#include "tests/unit/check_run.h"

namespace roulette::chaos::judge::test {
namespace {

struct BareRecords : RunRecords {
  Events events;
  [[nodiscard]] const Events& log() const override { return events; }
};

// It passes over the lines of every other record, and says that all of its operations were fine.
CheckerList bare_list(const Run& run) {
  const auto records = std::make_shared<BareRecords>();
  records->experiment = run.experiment;
  const auto read = [records, &run](const std::string& run_dir) {
    read_faults(run_dir, *records);
    read_events(run_dir, *records, records->events, {}, [](auto&&...) { return true; });
    for (const auto& file : run.files) {
      if (file.first.starts_with("state/")) records->sources.push_back({file.first, true, {}, 0});
    }
  };
  const auto check = [records](Assessment& out) {
    Findings found(*records, "signatures-valid");
    found.checked(7);
    out.verdict.invariants.push_back(found.result());
    out.verdict.load_settled = 7;
    out.outcome = "7 signatures";
  };
  CheckerList list;
  list.records = records;
  list.checkers = {{read, check}};
  list.prove = proof_defect;
  list.fault_noun = [](const FaultRecord&) -> std::string { return "fault"; };
  return list;
}

Verdict judged_by(CheckerList list, Run& run) {
  const std::string folder = run.write();
  const Result<JudgedRun> judged = judge(folder, std::move(list), run.facts);
  std::filesystem::remove_all(folder);
  REQUIRE(judged.ok());
  return judged->verdict;
}

Verdict judged_with(const std::function<void(Assessment&)>& check) {
  Run run;
  CheckerList list = bare_list(run);
  list.checkers.push_back({.check = check});
  return judged_by(std::move(list), run);
}

Finding any_finding() {
  return {"no-proof"};
}

}  // namespace

TEST_CASE("the gravest statement about a claim decides its state and the result") {
  const Claim violated = Claim::violated("coins", any_finding());
  const Claim open = Claim::open("coins", any_finding());
  const Claim waived = Claim::waived("coins", "wallet", any_finding());
  const Claim held = Claim::shown("coins", 3);
  const auto gives = [](const std::vector<Claim>& stated, ClaimState state, VerdictKind result) {
    const Verdict verdict = judged_with([&](Assessment& out) {
      for (const Claim& one : stated) out.state(one);
    });
    const Claim* claim = find_claim(verdict.claims, "coins");
    REQUIRE(claim != nullptr);
    CHECK(claim->state() == state);
    CHECK(verdict.verdict == result);
    CHECK(verdict.reasons.empty() == (result == VerdictKind::Pass));
  };
  gives({held}, ClaimState::Shown, VerdictKind::Pass);
  gives({waived, held}, ClaimState::Waived, VerdictKind::Pass);
  gives({open, waived, held}, ClaimState::Open, VerdictKind::Inconclusive);
  gives({held, violated, open, waived}, ClaimState::Violated, VerdictKind::Fail);
  gives({Claim::shown("coins", 0)}, ClaimState::Open, VerdictKind::Inconclusive);
  gives({Claim::noted("coins", any_finding())}, ClaimState::Open, VerdictKind::Inconclusive);
}

TEST_CASE("a claim keeps its first violations and counts the rest") {
  const Verdict verdict = judged_with([](Assessment& out) {
    for (int i = 0; i < 50; ++i) out.state(Claim::violated("coins", any_finding()));
  });
  CHECK(verdict.findings.fail.size() == kMaxViolationsKept);
  CHECK(verdict.claims.back().violation_count == 50);
}

TEST_CASE("of an older verdict and today's, the worse result counts") {
  using enum VerdictKind;
  const auto [stated, today, worse] =
      GENERATE(table<VerdictKind, VerdictKind, VerdictKind>({{Pass, Pass, Pass},
                                                             {Fail, Pass, Fail},
                                                             {Inconclusive, Pass, Inconclusive},
                                                             {Pass, Fail, Fail}}));
  const bool is_violated = today == Fail;
  Verdict verdict = judged_with([is_violated](Assessment& out) {
    if (is_violated) out.state(Claim::violated("coins", any_finding()));
  });
  take_older_verdict({.rules = 3, .result = stated}, verdict);
  CHECK(verdict.verdict == worse);
  CHECK(verdict.stated() == stated);
  CHECK(verdict.today() == today);
  CHECK(is_unconfirmed_pass(verdict) == is_violated);
}

TEST_CASE("an invariant's earliest violation is known beyond those that are listed") {
  const BareRecords none;
  Findings found(none, "nonce-unique");
  const auto violate_at = [&found](std::uint32_t line, std::uint32_t first = 1) {
    Finding what = any_finding();
    what.records["at"] = {"history.ndjson", line};
    what.records["first"] = {"history.ndjson", first};
    found.violation(what);
  };
  for (std::uint32_t line = 100; line < 130; ++line) violate_at(line);
  violate_at(7);
  violate_at(8);
  violate_at(3, 200);
  const InvariantResult result = found.result();
  CHECK(result.findings.front().records.at("at").line == 100);
  CHECK(result.earliest.value().records.at("at").line == 7);
}

TEST_CASE("an invariant that is undecided prevents a pass unless a key of the file waives it") {
  const auto result_if = [](const std::function<void(Findings&)>& find) {
    const auto check = [&](Assessment& out) {
      BareRecords none;
      Findings found(none, "not-required");
      find(found);
      out.verdict.invariants.push_back(found.result());
    };
    return judged_with(check).verdict;
  };
  const auto doubted = [](Findings& found) { found.inconclusive(any_finding()); };
  const auto untried = [](Findings& found) { found.not_exercised(any_finding()); };
  const auto waived = [](Findings& found) { found.not_exercised(any_finding(), "faults"); };
  CHECK(result_if(doubted) == VerdictKind::Inconclusive);
  CHECK(result_if(untried) == VerdictKind::Inconclusive);
  CHECK(result_if(waived) == VerdictKind::Pass);
}

TEST_CASE("faults on parts that take no part in an operation add nothing to a verdict's strength") {
  Run run;
  CheckerList list = bare_list(run);
  list.labels = labels_of(run.experiment);
  const bool takes_part = GENERATE(false, true);
  if (!takes_part) list.involved = [] { return std::set<std::string>{"bitcoind"}; };
  const Verdict verdict = judged_by(std::move(list), run);
  CHECK(verdict.verdict == VerdictKind::Pass);
  CHECK(verdict.strength.faults.empty() != takes_part);
  CHECK(verdict.strength.other_parts_hit.empty() == takes_part);
  CHECK((find_claim(verdict.claims, "fault-tested") == nullptr) == takes_part);
}

TEST_CASE("a new list of checkers gets counts, coverage and a headline from the judge") {
  Run run;
  const Verdict verdict = judged_by(bare_list(run), run);
  CHECK(verdict.reasons.empty());
  CHECK(verdict.verdict == VerdictKind::Pass);
  CHECK(verdict.headline == "3 faults, 7 signatures");
  CHECK(verdict.coverage.points_tested.size() == 2);
}

TEST_CASE("no list of checkers passes a run that the judge's own checks doubt") {
  Run run;
  CheckerList list = bare_list(run);
  const auto is_doubted_for = [&](const std::string& code) {
    const Verdict verdict = judged_by(std::move(list), run);
    REQUIRE(verdict.verdict == VerdictKind::Inconclusive);
    CHECK(verdict.findings.inconclusive.front().code == code);
  };
  SECTION("a fault without proof") {
    list.prove = [](const FaultRecord&) { return Finding("no-proof"); };
    is_doubted_for("fault-not-proven");
  }
  SECTION("a floor that is not met") {
    list.records->experiment.floor.settled = 8;
    is_doubted_for("floor-settled");
  }
  SECTION("another schedule") {
    run.facts.schedule_hash = "00";
    is_doubted_for("schedule-differs");
  }
  SECTION("an interruption") {
    run.facts.interrupted = true;
    is_doubted_for("interrupted");
  }
  SECTION("a damaged record that no checker needs") {
    list.checkers.push_back({[records = list.records](const std::string& run_dir) {
      read_records(run_dir, "absent.ndjson", "any", *records, [](Fields&) {});
    }});
    is_doubted_for("file-missing");
  }
  SECTION("a required invariant that no checker gives") {
    list.required = {"nonces-unique"};
    is_doubted_for("required-unknown");
  }
  SECTION("a pass over nothing") {
    list.checkers.push_back(
        {.check = [](Assessment& out) { out.verdict.invariants.front().checked = 0; }});
    is_doubted_for("nothing-checked");
  }
}

TEST_CASE("the judge takes the roles of a cluster's processes from the cluster") {
  Run run;
  run.facts.memory_mb.erase("signer");
  CheckerList list = bare_list(run);
  list.labels = labels_of(run.experiment);
  const Verdict verdict = judged_by(std::move(list), run);
  CHECK(verdict.strength.parts.contains("ledger"));
  CHECK(verdict.findings.inconclusive.at(0).code == "memory-not-recorded");
  CHECK(verdict.findings.inconclusive.at(0).text_argument("role") == "signer");
}

}  // namespace roulette::chaos::judge::test
