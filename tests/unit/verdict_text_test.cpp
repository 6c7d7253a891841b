// How a run ends on a terminal.
#include "chaos/engine/strategy/verdict_text.h"

#include <algorithm>
#include <catch2/catch.hpp>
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

}  // namespace printed

}  // namespace
