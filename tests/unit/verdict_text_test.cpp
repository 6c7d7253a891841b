// How a run ends on a terminal.
#include "chaos/engine/strategy/verdict_text.h"

#include <algorithm>
#include <catch2/catch.hpp>
#include <set>
#include <string>

namespace {

namespace printed {

namespace judge = roulette::chaos::judge;
using roulette::chaos::engine::verdict_text;

std::size_t times_in(const std::string& text, const std::string& part) {
  std::size_t count = 0;
  for (std::size_t at = text.find(part); at != std::string::npos; at = text.find(part, at + 1))
    ++count;
  return count;
}

judge::Verdict failed_with(std::size_t violations) {
  judge::Verdict verdict;
  verdict.verdict = judge::VerdictKind::Fail;
  judge::InvariantResult& invariant = verdict.invariants.emplace_back();
  invariant.id = "paid-once";
  invariant.status = judge::InvariantStatus::Fail;
  for (std::size_t i = 0; i < violations; ++i) {
    invariant.violations.push_back("order " + std::to_string(i) + " was paid twice");
    verdict.reasons.push_back("paid-once: " + invariant.violations.back());
  }
  verdict.summary = "Some of all the payments that the clients had requested were made twice";
  verdict.headline = "1 kill";
  return verdict;
}

TEST_CASE("a run's closing lines are few and end with the verdict, however many reasons it has") {
  const auto text = verdict_text(failed_with(20), "runs/a", "roulette", std::nullopt);
  CHECK(text.closing.ends_with("\n1 kill\nfail\n"));
  CHECK(std::ranges::count(text.closing, '\n') <= 10);
  CHECK(times_in(text.closing, "runs/a") > 0);
}

TEST_CASE("the closing lines of a pass name what it has not shown") {
  judge::Verdict verdict;
  verdict.verdict = judge::VerdictKind::Pass;
  verdict.claims = {judge::Claim::shown("paid-once", 1),
                    judge::Claim::waived("only-planned-exits", "system.parts",
                                         judge::Finding("parts-died", {{"parts", "db"}}))};
  const std::string closing = verdict_text(verdict, "runs/a", "roulette", std::nullopt).closing;
  CHECK(times_in(closing, "\nnot shown: only-planned-exits\n") == 1);
}

TEST_CASE("each reason of a verdict is printed once, and no violation or note is lost") {
  judge::Verdict verdict = failed_with(2);
  verdict.invariants[0].violations.emplace_back("and 5 more");
  verdict.invariants[0].note = "one block was unreadable";
  const bool quotes_first_reason = GENERATE(false, true);
  if (quotes_first_reason) verdict.summary = "The run failed: " + verdict.reasons[0];
  const auto text = verdict_text(verdict, "runs/a", "roulette", std::nullopt);
  for (const char* part : {"order 0 was", "order 1 was", "and 5 more", "one block was"})
    CHECK(times_in(text.details + text.closing, part) == 1);
}

TEST_CASE("a terminal's sentences are broken at words, and its commands stay whole") {
  const judge::Verdict verdict = failed_with(1);
  const std::string folder = "runs/" + std::string(50, 'x');
  const std::string closing = verdict_text(verdict, folder, "roulette", 40).closing;
  CHECK(times_in(closing,
                 "\nSome of all the payments that the\n"
                 "clients had requested were made twice.\n") == 1);
  CHECK(times_in(closing, "\nnext: roulette explain " + folder + "\n") == 1);
  CHECK(times_in(verdict_text(verdict, folder, "roulette", std::nullopt).closing,
                 verdict.summary) == 1);
}

TEST_CASE("an inconclusive run ends with the edit that would decide it") {
  judge::Verdict verdict;
  verdict.findings.inconclusive = {judge::Finding("no-fault-tested")};
  CHECK(verdict_text(verdict, "runs/a", "roulette", std::nullopt)
            .closing.ends_with("\nTo decide it: Add a fault under `faults`, at a point that the "
                               "load reaches.\ninconclusive\n"));
}

TEST_CASE("a pass says that nonces were not checked, and names keys as a short file has them") {
  judge::Verdict verdict;
  verdict.verdict = judge::VerdictKind::Pass;
  verdict.claims = {judge::Claim::waived("member-nonces-unique", "system.signing.driver",
                                         judge::Finding("member-nonces-unseen"))};
  const auto text = verdict_text(verdict, "runs/a", "roulette", std::nullopt);
  CHECK(times_in(text.closing, "\nNonce reuse, which can reveal a key, is not ruled out") == 1);
  CHECK(times_in(text.details, "waived by `signing.driver`") == 1);
}

TEST_CASE("every line of a run has the same count of points") {
  judge::Verdict verdict;
  verdict.faults_by_point = verdict.coverage.points_tested = {{"a", 1}, {"time", 2}};
  verdict.strength.points_tested = {"a"};
  verdict.strength.points_seen = std::set<std::string>{"a", "b"};
  const std::string details = verdict_text(verdict, "runs/a", "roulette", std::nullopt).details;
  for (const char* part : {"proven, at 1 point\n", "1 point tested, 2 observed", "1 of 2 points"})
    CHECK(times_in(details, part) == 1);
}

TEST_CASE("the first violations of a claim are listed, and the others are counted") {
  judge::Verdict verdict = failed_with(20);
  judge::Finding twice("paid-again");
  twice.invariant = "paid-once";
  verdict.findings.fail.assign(20, twice);
  verdict.claims = {judge::Claim::violated("paid-once", twice)};
  verdict.claims[0].violation_count = 56;
  const std::string details = verdict_text(verdict, "runs/a", "roulette", std::nullopt).details;
  CHECK(times_in(details, "was paid twice") == 3);
  CHECK(times_in(details, "paid-once: and 53 more violations") == 1);
}

}  // namespace printed

}  // namespace
