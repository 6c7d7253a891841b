// What a build is held against, on figures made by hand: noise holds, a slower or weaker build does
// not, and what nobody measured is never said to hold.
#include <catch2/catch.hpp>

#include <cmath>

#include "chaos/evidence/bundle.h"
#include "chaos/evidence/programme/regression.h"
#include "chaos/experiment/prng.h"
#include "tests/unit/finished_run.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::evidence::programme {
namespace {

using judge::InvariantStatus;

struct Build {
  double calm_ms = 12, faulted_ms = 30;
  double outage_ms = 400;  // what a payment waits that meets a kill
  double prompt = 0.995;   // share of those promised within a second
  double recovery_ms = 600;
  std::size_t payments_per_s = 40, seconds = 20, kills = 6;
};

double noisy(double value, experiment::Prng& prng) {
  return value * std::exp((prng.unit() - 0.5) * 0.8);  // two thirds to one and a half times
}

EvidenceRun a_run(std::uint64_t seed, const Build& build = {}) {
  experiment::Prng prng(seed);
  EvidenceRun run;
  run.source = "run " + std::to_string(seed);
  run.machine = {"x86_64, 2 cores", 200};
  run.verdict.verdict = judge::VerdictKind::Pass;
  for (const char* id : {"no-duplicate-payment", "no-lost-withdrawal"})
    run.verdict.invariants.push_back({id, InvariantStatus::Pass, 10, {}, ""});
  const double busy = 0.8 + 0.5 * prng.unit();  // the machine's own mood during this run
  for (std::size_t i = 0; i < build.seconds * build.payments_per_s; ++i) {
    const auto at = static_cast<std::int64_t>(i * 1'000'000 / build.payments_per_s);
    const bool calm = i < build.seconds * build.payments_per_s * 2 / 5;
    const bool met_a_kill = !calm && i % 50 == 0;
    const double ms = calm ? build.calm_ms : met_a_kill ? build.outage_ms : build.faulted_ms;
    (calm ? run.payment_ms.undisturbed : run.payment_ms.disturbed)
        .push_back({at, busy * noisy(ms, prng)});
    run.prompt.push_back({at, prng.unit() < build.prompt ? 1.0 : 0.0});
  }
  for (std::size_t i = 0; i < build.kills; ++i)
    run.recoveries["signer"].ms.push_back(noisy(build.recovery_ms, prng));
  return run;
}

const RegressionLine& line(const Regression& found, const std::string& what) {
  for (const RegressionLine& one : found.lines)
    if (one.what == what) return one;
  FAIL("no line " << what);
  return found.lines.front();
}

Regression compared(const Build& now, std::uint64_t seed = 2) {
  return against_baseline({a_run(1)}, {a_run(seed, now)});
}

}  // namespace

TEST_CASE("a comparison with a baseline says which software has changed") {
  EvidenceRun before = a_run(1), now = a_run(2);
  before.tested = {{"payout", "version", "", "1.4"}};
  now.tested = {{"payout", "version", "", "1.5"}};
  CHECK_THAT(regression_table(against_baseline({before}, {now})),
             Catch::Contains("since the baseline: payout: version changed from 1.4 to 1.5"));
}

TEST_CASE("a build measured again holds against itself, whatever the noise of the machine") {
  for (std::uint64_t seed = 2; seed < 60; ++seed) {
    const Regression found = against_baseline({a_run(1000 + seed)}, {a_run(seed)});
    INFO("seed " << seed << "\n" << regression_table(found));
    CHECK(found.holding() == Holding::Holds);
  }
}

TEST_CASE("a build that takes five times as long is worse, though its faults cost no more") {
  Build slow;
  slow.calm_ms = 60, slow.faulted_ms = 150;
  for (std::uint64_t seed = 2; seed < 20; ++seed) {
    const Regression found = compared(slow, seed);
    INFO(regression_table(found));
    CHECK(found.holding() == Holding::Worse);
    CHECK(line(found, "median before the first fault").holding == Holding::Worse);
  }
}

TEST_CASE("a build that is slower under faults alone is worse") {
  Build slow;
  slow.outage_ms = 4000;
  const Regression found = compared(slow);
  INFO(regression_table(found));
  CHECK(line(found, "median before the first fault").holding == Holding::Holds);
  CHECK(line(found, "p99 under faults").holding == Holding::Worse);
  CHECK(found.holding() == Holding::Worse);
}

TEST_CASE("a build whose processes come back later, or not at all, is worse") {
  Build late;
  late.recovery_ms = 3000;
  CHECK(line(compared(late), "recovery of signer").holding == Holding::Worse);

  EvidenceRun now = a_run(2);
  now.recoveries["signer"].ms.pop_back();
  now.recoveries["signer"].away = 1;
  const Regression found = against_baseline({a_run(1)}, {now});
  CHECK(line(found, "recovery of signer").holding == Holding::Worse);
  CHECK(line(found, "recovery of signer").why.find("did not come back") != std::string::npos);
}

TEST_CASE("a build that promises fewer payments in time is worse") {
  Build weak;
  weak.prompt = 0.9;
  const Regression found = compared(weak);
  INFO(regression_table(found));
  CHECK(line(found, "availability").holding == Holding::Worse);
}

TEST_CASE("an invariant that held and is violated is worse, one that nothing shows is open") {
  EvidenceRun now = a_run(2);
  now.verdict.invariants[1].status = InvariantStatus::NotExercised;
  Regression found = against_baseline({a_run(1)}, {now});
  CHECK(found.lines.front().holding == Holding::Open);
  CHECK(found.holding() == Holding::Open);
  now.verdict.invariants.pop_back();  // not even named
  CHECK(against_baseline({a_run(1)}, {now}).holding() == Holding::Open);
  now.verdict.invariants[0].status = InvariantStatus::Fail;
  found = against_baseline({a_run(1)}, {a_run(3), now});
  CHECK(found.lines.front().holding == Holding::Worse);
  CHECK(found.lines.front().why == "violated: no-duplicate-payment");
}

TEST_CASE("a baseline that is too thin is inconclusive, and says what it lacks") {
  Build thin;
  thin.seconds = 2, thin.kills = 1;
  const Regression found = against_baseline({a_run(1, thin)}, {a_run(2)});
  INFO(regression_table(found));
  CHECK(found.holding() == Holding::Open);
  CHECK(line(found, "p99 under faults")
            .why.starts_with("the baseline has too few requests under faults (48 of "));
  CHECK(line(found, "recovery of signer")
            .why.starts_with("the baseline has too few recoveries (1 of "));
  // The other side alike, and three of them together are enough.
  CHECK(against_baseline({a_run(1)}, {a_run(2, thin)}).holding() == Holding::Open);
  thin.seconds = 7;
  CHECK(against_baseline({a_run(1, thin), a_run(4, thin), a_run(5, thin)},
                         {a_run(2, thin), a_run(3, thin), a_run(6, thin)})
            .holding() == Holding::Holds);
  CHECK(against_baseline({}, {a_run(2)}).holding() == Holding::Open);
  CHECK(against_baseline({a_run(2)}, {}).holding() == Holding::Open);
}

TEST_CASE("a few payments show a build that is much worse, and never one that holds") {
  Build few;
  few.payments_per_s = 2, few.kills = 1;
  CHECK(against_baseline({a_run(1, few)}, {a_run(2, few)}).holding() == Holding::Open);
  Build slow = few;
  slow.calm_ms = 1500, slow.prompt = 0;
  const Regression found = against_baseline({a_run(1, few)}, {a_run(2, slow)});
  INFO(regression_table(found));
  CHECK(line(found, "availability").holding == Holding::Worse);
  CHECK(line(found, "median before the first fault").holding == Holding::Worse);
}

TEST_CASE("latencies of another machine are inconclusive, also where they look better") {
  EvidenceRun now = a_run(2);
  now.machine.kind = "x86_64, 64 cores";
  const auto holding = [&] {
    return line(against_baseline({a_run(1)}, {now}), "median before the first fault").holding;
  };
  CHECK(holding() == Holding::Open);
  now.machine = {"", 0};
  CHECK(holding() == Holding::Open);
  now.machine = {"x86_64, 2 cores", 5000};  // a disk that takes 25 times as long
  CHECK(holding() == Holding::Open);
  now.machine.commit_us = 300;
  CHECK(holding() == Holding::Holds);
}

TEST_CASE("a machine that was starved is no worse build, and a process that stays away is") {
  Build slow;
  slow.outage_ms = 4000;
  slow.recovery_ms = 3000;
  slow.prompt = 0.5;
  EvidenceRun now = a_run(2, slow);
  now.machine.commit_us = 5000;
  const Regression found = against_baseline({a_run(1)}, {now});
  INFO(regression_table(found));
  CHECK(found.holding() == Holding::Open);
  now.recoveries["signer"].away = 1;
  CHECK(against_baseline({a_run(1)}, {now}).holding() == Holding::Worse);
}

TEST_CASE("what one bad second explains is inconclusive, not worse") {
  EvidenceRun now = a_run(2);
  for (judge::Sample& sample : now.payment_ms.disturbed)
    if (sample.at_us / 1'000'000 == 15) sample.value = 5000;
  const Regression found = against_baseline({a_run(1)}, {now});
  INFO(regression_table(found));
  CHECK(line(found, "p99 under faults").holding == Holding::Open);
  CHECK(line(found, "p99 under faults").why.find("--repeat") != std::string::npos);
}

TEST_CASE("a bundle is a baseline only when it is authentic") {
  const judge::test::Finished finished;
  const auto bundle = make_bundle(finished.folder, judge::test::key_of("operator"));
  REQUIRE(bundle.ok());
  const std::string path = finished.folder + "/small.tar";
  judge::test::put(finished.folder, "small.tar", bundle->archive);
  const auto run = read_bundle(path, "");
  REQUIRE(run.ok());
  CHECK(run->title == "a small run");
  CHECK(run->start_s == 1'700'001'009);
  CHECK(run->machine.kind == "x86_64, 2 cores");
  CHECK(run->verdict.verdict == judge::VerdictKind::Pass);
  CHECK(difference(run->plan, run->plan).empty());

  const auto others = read_bundle(path, "SHA256:" + std::string(64, 'a'));
  REQUIRE_FALSE(others.ok());
  CHECK(others.error().message.find("not authentic") != std::string::npos);

  std::string changed = bundle->archive;
  changed[changed.size() / 2] ^= 1;
  judge::test::put(finished.folder, "small.tar", changed);
  CHECK_FALSE(read_bundle(path, "").ok());
  CHECK(read_bundle(finished.folder + "/none.tar", "").error().kind == ErrorKind::Usage);
}

TEST_CASE("a run has the figures of its own bundle, and is not worse than it") {
  const judge::test::Finished finished;
  const auto now = read_run_folder(finished.folder);
  REQUIRE(now.ok());
  const auto bundle = make_bundle(finished.folder, judge::test::key_of("operator"));
  REQUIRE(bundle.ok());
  judge::test::put(finished.folder, "small.tar", bundle->archive);
  const auto before = read_bundle(finished.folder + "/small.tar", "");
  REQUIRE(before.ok());

  const Regression found = against_baseline({*before}, {*now});
  INFO(regression_table(found));
  CHECK(found.holding() != Holding::Worse);
  CHECK(line(found, "recovery of signer").now.has_value());
  for (const RegressionLine& one : found.lines) CHECK(one.before == one.now);
}

TEST_CASE("a payout run has an outage for each fault that took something down") {
  const roulette::test::SystemRun run;
  const auto outages = [&run] {
    run.close();
    auto read = read_run_folder(run.path());
    REQUIRE(read.ok());
    return read->outages["payout"].ms.size();
  };
  const json first{{"fault_id", 1}};
  SECTION("a part that is lost for good") {
    run.edit("faults.ndjson", first, {{"recover", "none"}, {"ready_us", nullptr}});
    CHECK(outages() == 1);
  }
  SECTION("a lost message is none, and hides none of the same target") {
    const std::string faults = run.read("faults.ndjson");
    const std::string outage = faults.substr(faults.find('\n') + 1);
    run.edit("faults.ndjson", first, {{"fault_id", 2}, {"signal", "lose-answer"}});
    CHECK(outages() == 0);
    run.write("faults.ndjson", run.read("faults.ndjson") + outage);
    CHECK(outages() == 1);
  }
}

TEST_CASE("a run as evidence has the kind and the victim of its faults") {
  const judge::test::Finished finished;
  const auto run = read_run_folder(finished.folder);
  REQUIRE(run.ok());
  CHECK(run->fault_victims.contains({"SIGKILL", "signer-1"}));
}

TEST_CASE("a run as evidence has the parts that were started again after their end") {
  const roulette::test::SystemRun run;
  const auto restarts = [&run](const json& edit) {
    run.edit("faults.ndjson", {{"fault_id", 1}}, edit);
    run.close();
    return read_run_folder(run.path()).value().restarted_parts.contains("payout");
  };
  CHECK(restarts({{"signal", "SIGKILL"}}));
  CHECK_FALSE(restarts({{"signal", "SIGSTOP"}}));
  CHECK_FALSE(restarts({{"signal", "SIGKILL"}, {"restarted_us", nullptr}}));
}

}  // namespace roulette::chaos::evidence::programme
