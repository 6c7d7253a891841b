// A year of tests, put together from runs made by hand: each rule has the programme that breaks it.
#include <catch2/catch.hpp>

#include "chaos/evidence/programme/audit_logs.h"
#include "chaos/evidence/programme/programme.h"
#include "common/json/json.h"

namespace roulette::chaos::evidence::programme {
namespace {

constexpr char kFile[] = R"(format: roulette-programme
version: 1
title: Tests of 2026
from: 2026-01-01
to: 2026-12-31
services:
  payouts:
    operated_by: Ana Example
    recovery_objective_s: 10
    test_every_days: 200
tests:
  - {bundle: spring.tar, service: payouts, tested_by: Ben Example, reason: twice a year}
  - {bundle: autumn.tar, service: payouts, tested_by: [Ben Example], reason: after a release}
findings:
  - id: F-1
    service: payouts
    found_in: spring.tar
    what: a payment was made twice
    owner: Ana Example
    deadline: 2026-06-30
    retested_in: autumn.tar
)";

std::int64_t noon(const char* day) {
  return read_day(day).value() * 86'400 + 43'200;
}

EvidenceRun a_test(const std::string& name, const char* day, judge::VerdictKind verdict,
                   double recovery_ms = 2000) {
  EvidenceRun run;
  run.run = name;
  run.sha256 = "ab";
  run.signer = "SHA256:" + std::string(64, '1');
  run.title = "the service dies";
  run.start_s = noon(day);
  run.plan = {"a service", "a load", "one kill"};
  run.verdict.verdict = verdict;
  run.tested = {{"payout", "executable", "/payout", "sha256:" + name}};
  run.outages["payout"].ms = {1000, recovery_ms};
  return run;
}

// Found in spring, mended and tested again in autumn.
struct Year {
  std::string file = kFile;
  EvidenceRun spring = a_test("s", "2026-03-20", judge::VerdictKind::Fail);
  EvidenceRun autumn = a_test("a", "2026-09-20", judge::VerdictKind::Pass);
  std::vector<FoundBundle> others;
  Day as_of = read_day("2026-12-31").value();

  void replace(const std::string& from, const std::string& to) {
    REQUIRE(file.find(from) != std::string::npos);
    file.replace(file.find(from), from.size(), to);
  }
  [[nodiscard]] Programme made() const {
    const auto read = parse_programme(file, "programme.yaml");
    if (!read) FAIL(read.error().message);
    std::vector<FoundBundle> bundles = others;
    bundles.push_back({"spring.tar", spring});
    bundles.push_back({"autumn.tar", autumn});
    for (FoundBundle& bundle : bundles)
      if (bundle.run) bundle.run->marks = {{"", bundle.run->run, "", bundle.run->start_s}};
    return make_programme(*read, bundles, AuditLogs(), as_of, read_day("2027-01-10").value());
  }
};

std::string findings_text(const Programme& made) {
  std::string out;
  for (const Concern& concern : made.concerns) out += concern.service + ": " + concern.what + "\n";
  return out;
}

void expect(const Year& year, Gravity gravity, const std::string& words) {
  const Programme made = year.made();
  INFO(findings_text(made));
  REQUIRE(made.concerns.size() == 1);
  CHECK(made.concerns.front().gravity == gravity);
  CHECK(made.concerns.front().what.find(words) != std::string::npos);
}

void refuse(const std::string& from, const std::string& to, int line, const std::string& words) {
  Year year;
  year.replace(from, to);
  const auto read = parse_programme(year.file, "programme.yaml");
  REQUIRE_FALSE(read.ok());
  CHECK(read.error().kind == ErrorKind::Usage);
  INFO(read.error().message);
  CHECK(read.error().message.starts_with("programme.yaml:" + std::to_string(line) + ": "));
  CHECK(read.error().message.find(words) != std::string::npos);
}

}  // namespace

TEST_CASE("a year in which a finding was mended and tested again needs nobody") {
  const Programme made = Year().made();
  INFO(findings_text(made));
  CHECK(made.concerns.empty());
  REQUIRE(made.services.size() == 1);
  const ServiceSummary& service = made.services.front();
  CHECK(service.worst->ms == 2000);
  CHECK(made.tests.at(service.last_test.value()).entry.bundle == "autumn.tar");
  CHECK(made.findings.front().state == FindingState::Retested);
}

TEST_CASE("whoever operates a service and tests it is a finding, however the name is typed") {
  Year year;
  year.replace("tested_by: [Ben Example]", "tested_by: [Ben Example, ana  example ]");
  expect(year, Gravity::Finding, "who operates the service");
}

TEST_CASE("names are compared after Unicode normalisation and case folding") {
  const auto same = [](const std::string& operated_by, const std::string& tested_by) {
    Year year;
    year.replace("operated_by: Ana Example", "operated_by: \"" + operated_by + "\"");
    year.replace("tested_by: [Ben Example]", "tested_by: \"" + tested_by + "\"");
    return !year.made().concerns.empty();
  };
  CHECK(same("\u00c9mile M\u00fcller", "\u00c9MILE M\u00dcLLER"));
  CHECK(same("Zo\u00eb Example", "Zoe\u0308 Example"));
  CHECK(same("Jan Wei\u00df", "JAN WEISS"));
  CHECK(same("\u0130pek I\u015f\u0131k", "ipek I\u015eIK"));
  CHECK(same("Ana Example", "\uff21na\u00a0Exam\u200bple"));
  CHECK(same("Sean O'Neil-Example", "Sean O\u2019Neil Example"));
  CHECK(same("\u5c71\u7530\u592a\u90ce", "\u5c71\u7530\u3000\u592a\u90ce"));
  CHECK(same("Ana Example", "Example, Ana"));
  CHECK(same("Ana Example (SRE)", "Ana Example <ana@example.org>"));
  CHECK(same("Ana Example, Cy Example", "Di Example and Cy Example"));
  CHECK_FALSE(same("Ana Example (SRE)", "Cy Example (SRE)"));
  CHECK_FALSE(same("Ana Example", "Anna Example"));
  CHECK_FALSE(same("\u5c71\u7530", "\u5c71\u672c"));
}

TEST_CASE("a recovery beyond the objective is a finding, also when the run passed") {
  Year year;
  year.autumn.outages["payout"].ms.push_back(10'001);
  expect(year, Gravity::Finding, "recovery took 10.0 s in autumn.tar");
}

TEST_CASE("a wait beyond the objective that a hold may explain neither meets nor misses it") {
  Year year;
  year.autumn.outages["payout"].unexcused_ms = 10'001;
  expect(year, Gravity::Missing, "hold_blocks_s");
  SECTION("even the whole wait meets the objective") {
    year.autumn.outages["payout"].unexcused_ms = 10'000;
    CHECK(year.made().concerns.empty());
  }
  SECTION("a certain miss stays a finding") {
    year.autumn.outages["payout"].ms.push_back(10'001);
    expect(year, Gravity::Finding, "autumn.tar");
  }
}

TEST_CASE("a part that never came back is a finding, whatever others took") {
  Year year;
  year.autumn.outages["node"].away = 1;
  expect(year, Gravity::Finding, "had not recovered when the run ended");
}

TEST_CASE("a bundle that does not verify is named and left out, not averaged in") {
  Year year;
  year.replace("    retested_in: autumn.tar\n", "");
  year.as_of = read_day("2026-06-01").value();
  year.replace("to: 2026-12-31", "to: 2026-06-01");
  year.replace("  - {bundle: autumn.tar", "  - {bundle: forged.tar");
  year.others.push_back({"forged.tar", Error{ErrorKind::Corrupt, "events.ndjson was changed"}});
  const Programme made = year.made();
  CHECK(made.tests.size() == 1);
  CHECK(made.services.front().worst->bundle == "spring.tar");
  CHECK(made.count(Gravity::Finding) == 1);  // still open
  CHECK(made.count(Gravity::Missing) == 2);  // forged, and autumn.tar that nobody lists
  CHECK(made.concerns.at(1).what == "forged.tar left out: events.ndjson was changed");
}

TEST_CASE(
    "a bundle that is missing, of another year, signed by others or there twice is left out") {
  Year year;
  year.replace("findings:\n", "findings: []\nx: |\n");
  year.replace("x: |\n", "");
  year.file.resize(year.file.find("  - id:"));
  year.spring.verdict.verdict = judge::VerdictKind::Pass;
  CHECK(year.made().concerns.empty());
  year.replace("    test_every_days: 200\n", "");
  Year old = year;
  old.spring.start_s = noon("2025-12-31");
  expect(old, Gravity::Missing, "outside the programme's period");
  Year twice = year;
  twice.spring = twice.autumn;
  expect(twice, Gravity::Missing, "the same run as");
  Year others = year;
  others.replace("services:\n", "trust: SHA256:" + std::string(64, '1') + "\nservices:\n");
  CHECK(others.made().concerns.empty());
  others.spring.signer = "SHA256:" + std::string(64, '2');
  expect(others, Gravity::Missing, "which `trust` does not name");
  Year lost = year;
  lost.replace("findings:",
               "  - {bundle: lost.tar, service: payouts, tested_by: B, reason: r}\n"
               "findings:");
  expect(lost, Gravity::Missing, "lost.tar left out: there is no such file");
}

TEST_CASE("a service without a test that came to a verdict is not shown, nor is its recovery") {
  Year year;
  year.file.resize(year.file.find("findings:"));
  year.spring.verdict.verdict = year.autumn.verdict.verdict = judge::VerdictKind::Inconclusive;
  expect(year, Gravity::Missing, "no test in this period passed or failed");
  Year calm;
  calm.spring.outages.clear();
  calm.autumn.outages.clear();
  expect(calm, Gravity::Missing, "no test measured a recovery");
}

TEST_CASE("a service whose last test is too long ago is a finding") {
  Year year;
  year.replace("test_every_days: 200", "test_every_days: 90");
  year.autumn.start_s = noon("2026-05-20");
  expect(year, Gravity::Finding, "last tested on 2026-05-20");
}

TEST_CASE("a late test does not make up for a gap earlier in the year") {
  Year year;
  year.autumn.start_s = noon("2026-12-20");
  expect(year, Gravity::Finding, "not tested between 2026-03-20 and 2026-12-20");
  year.spring.start_s = noon("2026-12-01");
  expect(year, Gravity::Finding, "not tested between 2026-01-01 and 2026-12-01");
}

TEST_CASE("a retest must check the invariant that was violated") {
  Year year;
  year.spring.verdict.invariants.push_back({"told-true", judge::InvariantStatus::Fail, 1, {}, ""});
  expect(year, Gravity::Finding, "autumn.tar did not check told-true");
}

TEST_CASE("a new release of the tool is not a fix, but a new configuration of the system is") {
  Year year;
  year.spring.tested = {{kToolPart, "version", "", "1"}, {"payout", "version", "", "1"}};
  year.autumn.tested = year.spring.tested;
  year.autumn.tested.front().value = "2";
  expect(year, Gravity::Finding, "repeated until it passed");
  year.spring.setup = R"({"parts": {"payout": {"command": ["payout"]}}})";
  year.autumn.setup = R"({"parts": {"payout": {"command": ["payout", "--careful"]}}})";
  CHECK(year.made().concerns.empty());
}

TEST_CASE("a failed run that no finding names is a finding") {
  Year year;
  year.file.resize(year.file.find("findings:"));
  expect(year, Gravity::Finding, "spring.tar failed and no finding names it");
}

TEST_CASE(
    "a finding is retested by a later run with the same faults that passed, and by no other") {
  Year year;
  year.replace("deadline: 2026-06-30", "deadline: 2027-06-30");
  year.replace("test_every_days: 200", "test_every_days: 300");
  CHECK(year.made().concerns.empty());
  Year failed = year;
  failed.autumn.verdict.verdict = judge::VerdictKind::Inconclusive;
  CHECK(failed.made().count(Gravity::Finding) == 1);
  CHECK(failed.made().findings.front().why_open == "the verdict of autumn.tar is inconclusive");
  Year milder = year;
  milder.autumn.plan.faults = "none";
  expect(milder, Gravity::Finding, "did not have the same faults");
  Year older = year;
  older.autumn.start_s = noon("2026-03-01");
  expect(older, Gravity::Finding, "is not later than the run that found it");
}

TEST_CASE("a finding that nobody retested needs its owner, and is overdue behind its deadline") {
  Year year;
  year.replace("    retested_in: autumn.tar\n", "");
  expect(year, Gravity::Finding, "F-1 was due on 2026-06-30 (Ana Example)");
  CHECK(year.made().findings.front().state == FindingState::Overdue);
  year.as_of = read_day("2026-06-30").value();
  CHECK(year.made().findings.front().state == FindingState::Open);
  expect(year, Gravity::Finding, "F-1 is open until 2026-06-30 (Ana Example)");
}

TEST_CASE("a finding of the year before is mended by a run of this one") {
  Year year;
  year.spring.start_s = noon("2025-11-20");
  year.autumn.start_s = noon("2026-07-01");
  const Programme made = year.made();
  INFO(findings_text(made));
  CHECK(made.concerns.empty());
  CHECK(made.tests.size() == 1);
  CHECK(made.findings.front().state == FindingState::Retested);
}

TEST_CASE("requirements name no service that no run speaks for, and CCSS by its version 9") {
  const Programme made = Year().made();
  std::size_t ccss = 0;
  for (const ControlRow& row : made.controls) {
    CHECK(row.services.empty());
    CHECK(row.evidence.empty());
    if (row.control.framework != "CCSS") continue;
    ++ccss;
    CHECK(row.control.source_version == "9.0");
  }
  CHECK(ccss >= 4);
}

TEST_CASE(
    "a service is evidence of testing only if all its parts were hit, and failures retested") {
  Year year;
  const std::vector<Control> controls = all_controls();
  REQUIRE(controls.front().about_testing);
  REQUIRE_FALSE(controls.at(2).about_testing);
  year.spring.controls = year.autumn.controls = {{controls.front(), {"It was tested"}},
                                                 {controls.at(2), {"It recovered"}}};
  judge::Strength &spring = year.spring.verdict.strength, &autumn = year.autumn.verdict.strength;
  spring.parts = autumn.parts = spring.parts_hit = autumn.parts_hit = {"node", "payout"};
  const auto testing = [&year] { return year.made().controls.front(); };
  CHECK(testing().services == std::vector<std::string>{"payouts"});
  year.file.resize(year.file.find("findings:"));
  CHECK(testing().services.empty());
  CHECK(testing().not_shown.at(0) == "A failure has not been retested (spring.tar)");
  year.spring.verdict.verdict = judge::VerdictKind::Pass;
  autumn.parts_hit = {"payout"};
  CHECK(testing().services.size() == 1);
  spring.parts_hit = {"payout"};
  CHECK(testing().services.empty());
  CHECK(testing().not_shown.at(0) == "No test of the period hit node (autumn.tar)");
  CHECK(year.made().controls.at(2).services.size() == 1);
  year.autumn.verdict.labels.components = {{"node", "", "", true}, {"payout", "", ""}};
  year.autumn.tested.push_back({"node", "executable", "/usr/bin/bitcoind", "sha256:1"});
  CHECK(testing().services.size() == 1);
  spring.parts_hit = autumn.parts_hit = {"node"};
  CHECK(testing().not_shown.at(0) == "No test of the period hit payout (autumn.tar)");
}

TEST_CASE("a part at the node's address need not be hit only if it ran a node and nothing else") {
  const auto is_exempt = [](const Tested& software, bool is_at_address = true) {
    Year year;
    year.autumn.verdict.strength.parts = {"node"};
    year.autumn.verdict.labels.components = {{"node", "", "", is_at_address}};
    year.autumn.tested = software;
    return year.made().tests.back().parts.empty();
  };
  const auto file = [](const char* path) {
    return TestedItem{"node", "executable", path, "sha256:1"};
  };
  const TestedItem bitcoind = file("/usr/bin/bitcoind");
  CHECK(is_exempt({bitcoind}));
  CHECK(is_exempt({file("/bin/dash"), file("/opt/anvil")}));
  CHECK(is_exempt({file("/lib/ld-linux.so.2"), bitcoind}));
  CHECK(is_exempt({{"node", "image", "example.org:5000/bitcoin:27@sha256:ab", "sha256:ab"}}));
  CHECK_FALSE(is_exempt({bitcoind}, false));
  CHECK_FALSE(is_exempt({}));
  CHECK_FALSE(is_exempt({file("/srv/payout")}));
  CHECK_FALSE(is_exempt({file("/bin/dash"), {"node", "script", "/srv/bitcoind", "sha256:1"}}));
  CHECK_FALSE(is_exempt({bitcoind, file("/usr/bin/python3")}));
  CHECK_FALSE(is_exempt({{"node", "image", "bitcoin/bitcoin-payouts:1", "sha256:ab"}}));
  CHECK_FALSE(is_exempt({{"other", "executable", "/usr/bin/bitcoind", "sha256:1"}}));
}

TEST_CASE("the timeline places each test on its day") {
  const std::string timeline = timeline_html(Year().made());
  CHECK_THAT(timeline, Catch::Contains(R"(<svg x="21.51%" y="32"><path class="fail")"));
  CHECK_THAT(timeline, Catch::Contains(R"(<svg x="71.92%" y="8"><path class="pass")"));
  CHECK_THAT(timeline, Catch::Contains("F-1: retested") && Catch::Contains(">2026-12<"));
}

TEST_CASE("a programme's first screen counts every result that occurred") {
  Year year;
  CHECK_THAT(programme_page(year.made()), Catch::Contains("Of 2 tests, 1 failed, 1 passed;"));
  year.spring = a_test("s", "2026-03-20", judge::VerdictKind::Inconclusive);
  CHECK_THAT(programme_page(year.made()),
             Catch::Contains("Of 2 tests, 1 was inconclusive, 1 passed;"));
}

TEST_CASE("what people wrote stays text on the page") {
  Year year;
  year.replace("reason: after a release", "reason: '<script>alert(1)</script> & \"more\"'");
  year.replace("id: F-1", "id: <img>");
  year.autumn.tested = {{"<img>", "version", "", "<script>"}};
  year.autumn.title = "</title><img src=x onerror=alert(1)>";
  const std::string page = programme_page(year.made());
  CHECK(page.find("<script") == std::string::npos);
  CHECK(page.find("<img") == std::string::npos);
  CHECK(page.find("&lt;script&gt;alert(1)&lt;/script&gt; &amp; &quot;more&quot;") !=
        std::string::npos);
}

TEST_CASE("the first screen of a programme says what became of its findings") {
  Year year;
  CHECK_THAT(programme_page(year.made()),
             Catch::Contains("passed; 1 recorded finding, which was retested and closed.") &&
                 Catch::Contains("These tests call for no action. Read the limits below"));
  Programme two = year.made();
  two.findings.push_back(two.findings.front());
  CHECK_THAT(programme_page(two), Catch::Contains("findings, which were retested and closed."));
  two.findings.back().state = FindingState::Overdue;
  CHECK_THAT(programme_page(two), Catch::Contains("of which 1 was retested and closed."));
  year.replace("    retested_in: autumn.tar\n", "");
  CHECK_THAT(programme_page(year.made()),
             Catch::Contains("which is still open.") && !Catch::Contains("retested and closed"));
}

TEST_CASE("backticks in a programme's limits and concerns become code, which stays text") {
  Programme made = Year().made();
  made.limits.emplace_back("first\nadd `<img>`");
  made.add(Gravity::Missing, "", "list `<script>`");
  CHECK_THAT(programme_page(made), Catch::Contains("<li>first add <code>&lt;img&gt;</code></li>") &&
                                       Catch::Contains("list <code>&lt;script&gt;</code></li>") &&
                                       !Catch::Contains("`"));
}

TEST_CASE("a wrong programme.yaml is refused with its line and what to write") {
  refuse("recovery_objective_s: 10", "recovery_objective_s: soon", 9, "must be a number");
  refuse("recovery_objective_s: 10", "recovery_objectiv_s: 10", 9, "unknown key");
  refuse("    operated_by: Ana Example\n", "", 7, "operated_by is missing");
  refuse("operated_by: Ana Example", "operated_by: \"\u200b\"", 8, "operated_by must be a string");
  refuse("bundle: autumn.tar, service: payouts", "bundle: autumn.tar, service: payout", 13,
         "no service 'payout'");
  refuse("bundle: autumn.tar", "bundle: spring.tar", 13, "is listed twice");
  refuse("bundle: autumn.tar", "bundle: ../autumn.tar", 13, "write only the file name");
  refuse("deadline: 2026-06-30", "deadline: 2026-06-31", 20, "a valid date");
  refuse("retested_in: autumn.tar", "retested_in: winter.tar", 21, "no bundle 'winter.tar'");
  refuse("retested_in: autumn.tar", "retested_in: spring.tar", 21, "name a later one");
  refuse("to: 2026-12-31", "to: 2025-12-31", 5, "before `from`");
  const auto refuse_key = [](const std::string& line, const std::string& words) {
    refuse("services:\n", line + "\nservices:\n", 6, words);
  };
  const std::string log = "governance: [{folder: r, fingerprint: 'SHA256:" + std::string(64, '1');
  refuse_key("governance: rules", "must be a list");
  refuse_key(log + "1'}]", "not a valid fingerprint");
  refuse_key(log + "', explained: [{entry: 1.5, reason: r}]}]", "the number of an entry");
  refuse_key(log + "', explained: [{entry: 5}]}]", "reason is missing");
  refuse_key("people: [{name: Ben, signs_as: Ben E}]", "neither a name of an audit log");
  refuse_key("people: [{name: A, signs_as: b}, {name: B, signs_as: b}]", "b is listed twice");
  refuse("version: 1", "version: 2", 2, "reads version 1");
  refuse("services:\n", "trust: me\nservices:\n", 6, "not a valid fingerprint");
}

TEST_CASE("a retest that shows no fix leaves its finding open") {
  Year year;
  year.spring.tested = year.autumn.tested = {{"payout", "executable", "/payout", "sha256:1"}};
  SECTION("it skipped an optional fault") {
    year.spring.proven_rules = std::set<std::uint64_t>{0, 1};
    year.autumn.proven_rules = std::set<std::uint64_t>{0};
    expect(year, Gravity::Finding, "did not inject every fault");
  }
  SECTION("it expects the duplicate") {
    year.replace("days: 200", "days: 366");
    year.autumn.expects_duplicate = true;
    expect(year, Gravity::Finding, "does not count as a test");
  }
  SECTION("it happened to see a child process") {
    year.autumn.tested.push_back({"payout", "executable", "/bin/sleep", "sha256:2"});
    expect(year, Gravity::Finding, "shows no change");
  }
}

TEST_CASE("a retest closes a finding only if it is as hard as the run that failed") {
  Year year;
  judge::Strength &failed = year.spring.verdict.strength, &retest = year.autumn.verdict.strength;
  failed.objectives = retest.objectives = {{"returns_within_ms", 50}, {"hold_blocks_s", 10, true}};
  failed.parts_hit = retest.parts_hit = {"payout"};
  const auto state = [&year] { return year.made().findings.front().state; };
  retest.objectives[0].value = 40;
  CHECK(state() == FindingState::Retested);
  SECTION("a longer deadline") {
    retest.objectives[0].value = 600'000;
    CHECK(state() == FindingState::Overdue);
  }
  SECTION("a shorter hold") {
    retest.objectives[1].value = 0;
    CHECK(state() == FindingState::Overdue);
  }
  SECTION("an objective less") {
    retest.objectives.pop_back();
    CHECK(state() == FindingState::Overdue);
  }
  SECTION("a victim that takes no part any more") {
    retest.parts_hit.clear();
    CHECK(state() == FindingState::Overdue);
  }
  SECTION("the threshold is retested without a look at the run queue") {
    using judge::InvariantStatus;
    year.spring.verdict.invariants.push_back(
        {"threshold-enforced", InvariantStatus::Fail, 1, {}, ""});
    year.autumn.verdict.invariants.push_back(
        {"threshold-enforced", InvariantStatus::Pass, 1, {}, ""});
    CHECK(state() == FindingState::Retested);
    year.autumn.verdict.claims = {
        judge::Claim::waived("starvation-ruled-out", "ROULETTE_OWN_CORES", {"run-queue-ignored"})};
    CHECK(state() == FindingState::Overdue);
  }
  SECTION("the violated claim is waived") {
    year.spring.verdict.claims = {judge::Claim::violated("coins", {"no-proof"})};
    year.autumn.verdict.claims = {judge::Claim::waived("coins", "wallet", {"no-proof"})};
    CHECK(state() == FindingState::Overdue);
  }
}

TEST_CASE("an edit of the parts closes a finding only if it changes how one of them runs") {
  Year year;
  year.spring.tested = year.autumn.tested;
  year.spring.setup = R"({"parts": {"payout": {"command": ["payout"]}}})";
  for (const std::string edit :
       {R"("version": "2")", R"("disposable": true)", R"("ready": {"tcp": "127.0.0.1:1"})",
        R"("data": {"dir": "d"})", R"("after": []}, "idle": {"command": ["sleep"])"}) {
    INFO(edit);
    year.autumn.setup = R"({"parts": {"payout": {"command": ["payout"], )" + edit + "}}}";
    REQUIRE(json::accept(year.autumn.setup));
    expect(year, Gravity::Finding, "shows no change");
  }
  year.autumn.setup = R"({"parts": {"payout": {"command": ["payout"], "upgrade": {}}}})";
  expect(year, Gravity::Finding, "shows no change");
  year.spring.fault_victims.emplace("upgrade", "payout");
  year.autumn.fault_victims = year.spring.fault_victims;
  CHECK(year.made().concerns.empty());
  year.spring.setup = R"({"cluster": {"signers": 3}})";
  year.autumn.setup = R"({"cluster": {"signers": 5}})";
  CHECK(year.made().concerns.empty());
}

TEST_CASE("a finding that was retested without a new build is not shown as plainly closed") {
  Year year;
  const auto in_json = [&year] {
    return json::parse(programme_json(year.made())).at("findings").at(0);
  };
  CHECK(year.made().findings.front().state_text() == "retested");
  CHECK(in_json().at("fix_not_shown") == false);
  year.spring.tested = year.autumn.tested;
  CHECK(year.made().findings.front().state_text() == "overdue");
  CHECK(in_json().at("fix_not_shown") == false);
  SECTION("a command was edited") {
    year.spring.setup = R"({"parts": {"payout": {"command": ["payout"]}}})";
    year.autumn.setup = R"({"parts": {"payout": {"command": ["./payout"]}}})";
    CHECK(year.made().findings.front().fix_not_shown);
  }
  SECTION("a fix is stated") {
    year.file += "    fix: a unique index\n";
    CHECK(year.made().findings.front().fix_not_shown);
  }
  SECTION("the failed run did not identify its software") {
    year.spring.tested.clear();
    year.spring.verdict.older = {3, judge::VerdictKind::Fail, judge::VerdictKind::Fail};
    CHECK(year.made().findings.front().fix_not_shown);
  }
  CHECK(in_json().at("state") == "retested");
  CHECK(in_json().at("fix_not_shown") == true);
  const Programme made = year.made();
  CHECK(made.concerns.empty());
  CHECK_THAT(programme_page(made),
             Catch::Contains("which was retested, but no record shows the fix of 1 finding.") &&
                 Catch::Contains("<td>retested, fix not shown</td>") &&
                 Catch::Contains("F-1: retested, fix not shown") &&
                 !Catch::Contains("retested and closed"));
}

TEST_CASE("a new build closes no finding if the retest drops some of the system that failed") {
  Year year;
  year.spring.plan.subject = R"({"threshold": 2, "parts": ["payout", "cache"], "taps": ["db"]})";
  year.spring.verdict.strength.parts = {"payout"};
  const auto state_fix = [&year] { year.file += "    fix: retired it\n"; };
  SECTION("it has more") {
    year.autumn.plan.subject =
        R"({"threshold": 3, "parts": ["lock", "cache", "payout"], "taps": ["db"]})";
    CHECK(year.made().concerns.empty());
  }
  SECTION("a part that takes part has another name") {
    year.autumn.plan.subject = R"({"threshold": 2, "parts": ["pay", "cache"], "taps": ["db"]})";
    state_fix();
    expect(year, Gravity::Finding, "autumn.tar lacks the part payout");
  }
  SECTION("another part and a tap are gone, and the threshold is lower") {
    year.autumn.plan.subject = R"({"threshold": 1, "parts": ["payout"]})";
    expect(year, Gravity::Finding, "autumn.tar did not keep cache, db, threshold");
    state_fix();
    CHECK(year.made().concerns.empty());
    const std::string limit = "the retest of F-1 did not keep cache, db, threshold";
    CHECK_THAT(year.made().limits, Catch::VectorContains(limit));
  }
  SECTION("a role of the cluster has fewer members") {
    year.spring.plan.subject = R"({"etcd": 5})";
    year.autumn.plan.subject = R"({"etcd": 3})";
    year.spring.verdict.strength.parts = year.autumn.verdict.strength.parts = {"etcd"};
    expect(year, Gravity::Finding, "did not keep etcd");
  }
  SECTION("a part has fewer replicas") {
    year.autumn.plan = year.spring.plan;
    year.spring.setup = R"({"parts": {"payout": {"service": {"name": "a", "replicas": 2}}}})";
    year.autumn.setup = R"({"parts": {"payout": {"service": "a"}}})";
    expect(year, Gravity::Finding, "did not keep parts.payout.service.replicas");
  }
}

TEST_CASE("a retest with a lighter load or fewer victims leaves its finding open") {
  Year year;
  year.spring.plan.workload = R"({"clients": 0, "think_ms": 50})";
  year.autumn.plan.workload = R"({"clients": 0, "think_ms": 99})";
  CHECK(year.made().concerns.empty());
  year.spring.plan.workload = R"({"clients": 8, "think_ms": 50})";
  year.autumn.plan.workload = R"({"clients": 9, "think_ms": 40})";
  CHECK(year.made().concerns.empty());
  year.spring.setup = R"({"parts": {"payout": {"pods": {"victims": 2}}}})";
  year.autumn.setup = R"({"parts": {"payout": {"pods": {}}}})";
  expect(year, Gravity::Finding, "set parts.payout.pods.victims as in spring.tar");
  year.autumn.plan.workload = R"({"clients": 8, "think_ms": 51})";
  expect(year, Gravity::Finding, "set workload.think_ms as in spring.tar");
  for (const char* load : {R"({"clients": 7, "think_ms": 50})", R"({"think_ms": 50})"}) {
    year.autumn.plan.workload = load;
    expect(year, Gravity::Finding, "set workload.clients as in spring.tar");
  }
}

TEST_CASE("only a failed run of older rules is excused for not identifying its software") {
  Year year;
  year.spring.tested.clear();
  CHECK(year.made().findings.front().state == FindingState::Overdue);
  year.spring.verdict.older = {3, judge::VerdictKind::Fail, judge::VerdictKind::Fail};
  CHECK(year.made().findings.front().state == FindingState::Retested);
}

TEST_CASE("a run that hit only a part which takes no part in an operation meets no interval") {
  Year year;
  year.autumn.verdict.strength.other_parts_hit = {"bystander"};
  expect(year, Gravity::Finding, "last tested on 2026-03-20");
  year.autumn.verdict.strength.faults["SIGKILL"] = 1;
  CHECK(year.made().concerns.empty());
}

TEST_CASE("a run without a proven fault meets no test interval, but can be a retest") {
  Year year;
  year.autumn.proven_rules.emplace();
  expect(year, Gravity::Finding, "last tested on 2026-03-20");
}

TEST_CASE(
    "a year discloses a retest with another load or the same build, and tests of another system") {
  Year year;
  year.autumn.plan = {"the demo", "other amounts", "one kill"};
  year.spring.tested = {{"payout", "version", "the experiment file", "1"}};
  year.autumn.tested = {{"payout", "version", "the experiment file", "2"}};
  year.spring.setup = R"({"parts": {"payout": {"command": ["/v1/payout"]}}})";
  year.autumn.setup = R"({"parts": {"payout": {"command": ["/v2/payout"]}}})";
  const std::vector<std::string> limits = year.made().limits;
  for (const std::string limit :
       {"the retest of F-1 differs in what is under test and its workload",
        "the retest of F-1 shows no new build, only an edited experiment file: "
        "parts.payout.command",
        "the tests of payouts differ in what is under test: spring.tar, autumn.tar"})
    CHECK_THAT(limits, Catch::VectorContains(limit));
}

TEST_CASE("a retest names the settings in which it differs from the run that failed") {
  Year year;
  year.spring.settings = {{"chain.cookie", R"("a")"}, {"payment.wallet", "{}"}};
  year.autumn.settings = year.spring.settings;
  const std::size_t limits = year.made().limits.size();
  year.autumn.settings = {{"payment.wallet", R"({"destinations": []})"}};
  CHECK(year.made().limits.size() == limits + 1);
  const std::string limit =
      "the retest of F-1 has other settings: system.chain.cookie, system.payment.wallet";
  CHECK_THAT(year.made().limits, Catch::VectorContains(limit));
}

TEST_CASE("a retest that demands less leaves its finding open, even with a new build and a fix") {
  struct Edit {
    std::string setting, strict, mild, key;
  };
  const std::vector<Edit> edits{
      {"payment.customers", R"({"settles_within_s": 5})", R"({"settles_within_s": 600})",
       "payment.customers.settles_within_s"},
      {"payment.customers", "{}", "null", "payment.customers"},
      {"payment.wallet", "{}", R"({"destinations": ["a"]})", "payment.wallet.destinations"},
      {"procedures.rotate", R"({"timeout_ms": 100})", R"({"timeout_ms": 9000})",
       "procedures.rotate.timeout_ms"},
      {"procedures.rotate", R"({"check": ["done"]})", "{}", "procedures.rotate.check"},
      {"signing.form", R"({"low_s": true})", R"({"low_s": false})", "signing.form.low_s"},
      {"signing.form", R"({"recovery_id": 27})", "{}", "signing.form.recovery_id"},
      {"round_trip_ms", "80", "1", "round_trip_ms"}};
  Year year;
  year.file += "    fix: a unique index\n";
  for (const Edit& edit : edits) {
    INFO(edit.key);
    year.spring.settings[edit.setting] = edit.strict;
    year.autumn.settings[edit.setting] = edit.mild;
    expect(year, Gravity::Finding, "may be a milder test: set " + edit.key + " as in spring.tar");
    year.spring.settings.swap(year.autumn.settings);
    CHECK(year.made().concerns.empty());
    year.spring.settings.clear();
    year.autumn.settings.clear();
  }
  year.spring.setup = R"({"parts": {"payout": {"ready": {"http": "http://a/ready"}}}})";
  year.autumn.setup = R"({"parts": {"payout": {"ready": {"tcp": "a:80"}, "start_within_s": 90}}})";
  expect(year, Gravity::Finding, "set parts.payout.ready.http, parts.payout.start_within_s as in");
}

TEST_CASE("a retest with a setting of unknown effect closes a finding only with a stated fix") {
  Year year;
  year.spring.settings["payment.request"] = R"({"url": "http://a/", "body": {"id": "{id}"}})";
  year.autumn.settings["payment.request"] = R"({"url": "http://b/", "body": {"key": "{id}"}})";
  CHECK(year.made().concerns.empty());
  const std::string key = GENERATE("payment.refused", "store.key_of_a_plug_in");
  year.spring.settings[key] = "[400]";
  expect(year, Gravity::Finding, "autumn.tar changes " + key + ", which can hide the failure");
  year.file += "    fix: other responses\n";
  CHECK(year.made().concerns.empty());
  const std::string limit = "the retest of F-1 may be milder because of " + key;
  CHECK_THAT(year.made().limits, Catch::VectorContains(limit));
}

TEST_CASE(
    "a new build closes no finding without a stated fix if an unknown key of a part differs") {
  Year year;
  year.spring.setup = R"({"parts": {"payout": {"command": ["/v1/payout"], "grace_s": 1}}})";
  year.autumn.setup = R"({"parts": {"payout": {"command": ["/v2/payout"], "grace_s": 60}}})";
  expect(year, Gravity::Finding, "autumn.tar changes parts.payout.grace_s, which can hide");
  year.file += "    fix: it drains its queue\n";
  CHECK(year.made().concerns.empty());
  const std::string limit = "the retest of F-1 may be milder because of parts.payout.grace_s";
  CHECK_THAT(year.made().limits, Catch::VectorContains(limit));
}

TEST_CASE("the software of what may be another process is not a new build") {
  Year year;
  year.spring.setup = R"({"parts": {"payout": {"pid_file": "/run/payout.pid"}}})";
  year.autumn.setup = R"({"parts": {"payout": {"pid_file": "/run/cache.pid"}}})";
  expect(year, Gravity::Finding, "autumn.tar changes parts.payout.pid_file, which can hide");
  year.file += "    fix: a unique index\n";
  CHECK(year.made().findings.front().state_text() == "retested, fix not shown");
  const std::string limit = "the retest of F-1 may be milder because of parts.payout.pid_file";
  CHECK_THAT(year.made().limits, Catch::VectorContains(limit));
  year.autumn.setup = year.spring.setup;
  CHECK(year.made().findings.front().state_text() == "retested");
}

TEST_CASE("a version shows a new build only if the same probe has read it") {
  const auto with_probe = [](const std::string& keys) {
    return R"({"parts": {"payout": {"version": {)" + keys + "}}}}";
  };
  Year year;
  year.spring.tested = year.autumn.tested;
  year.spring.tested.push_back({"payout", "version", "a probe", "1"});
  year.autumn.tested.push_back({"payout", "version", "a probe", "2"});
  year.spring.setup = with_probe(R"("http": "http://a/v")");
  year.autumn.setup = with_probe(R"("http": "http://a/v", "timeout_ms": 9000)");
  CHECK(year.made().findings.front().state_text() == "retested");
  SECTION("its name is resolved elsewhere") {
    year.autumn.settings["via"] = R"(["cache"])";
    CHECK(year.made().findings.front().state == FindingState::Overdue);
  }
  SECTION("it was edited") {
    for (const char* keys : {R"("http": "http://b/v")", R"("command": ["echo", "2"])",
                             R"("http": "http://a/v", "field": "/api")"}) {
      INFO(keys);
      year.autumn.setup = with_probe(keys);
      expect(year, Gravity::Finding, "shows no change");
    }
    CHECK(year.made().findings.front().state == FindingState::Overdue);
  }
  const std::string limit =
      "the retest of F-1 has another `version` probe, whose answer shows no new build: payout";
  CHECK_THAT(year.made().limits, Catch::VectorContains(limit));
  year.autumn.tested.front().value = "sha256:rebuilt";
  CHECK(year.made().findings.front().state_text() == "retested");
}

TEST_CASE("another image for an upgrade is not a new build, since the run may not have used it") {
  Year year;
  year.spring.tested = year.autumn.tested;
  year.spring.tested.push_back({"payout", "upgrade-image", "payout:2", "sha256:2"});
  year.autumn.tested.push_back({"payout", "upgrade-image", "payout:3", "sha256:3"});
  expect(year, Gravity::Finding, "shows no change");
  year.spring.verdict.strength.faults["upgrade"] = 1;  // perhaps of another part
  expect(year, Gravity::Finding, "shows no change");
}

TEST_CASE("a retest with fewer amounts or less time for faults leaves its finding open") {
  Year year;
  year.spring.plan.workload = R"({"duration_s": 30, "undisturbed_s": 5, "amounts": [10, 90]})";
  year.autumn.plan.workload = R"({"duration_s": 40, "undisturbed_s": 9, "amounts": [9, 91]})";
  CHECK(year.made().concerns.empty());
  year.autumn.plan.workload = R"({"duration_s": 30, "undisturbed_s": 29, "amounts": [10, 90]})";
  expect(year, Gravity::Finding, "set workload.undisturbed_s as in");
  year.autumn.plan.workload = R"({"duration_s": 30, "undisturbed_s": 5, "amounts": [11, 90]})";
  expect(year, Gravity::Finding, "set workload.min_amount_sat as in");
  year.autumn.plan.workload = R"({"duration_s": 30, "undisturbed_s": 5, "amounts": [10, 89]})";
  expect(year, Gravity::Finding, "set workload.max_amount_sat as in");
}

TEST_CASE("an earlier pass does not stand in for a later test that is inconclusive") {
  Year year;
  year.file.resize(year.file.find("findings:"));
  year.replace("days: 200", "days: 366");
  year.spring.verdict.verdict = judge::VerdictKind::Pass;
  year.spring.controls = year.autumn.controls = {{all_controls().front(), {"It passed"}}};
  const auto is_supported = [&year] { return !year.made().controls.front().services.empty(); };
  const std::size_t limits = year.made().limits.size();
  SECTION("the later one is inconclusive") {
    year.autumn.verdict.verdict = judge::VerdictKind::Inconclusive;
    CHECK(year.made().count(Gravity::Missing) == 1);
    CHECK_FALSE(is_supported());
  }
  SECTION("the earlier one is inconclusive") {
    year.spring.verdict.verdict = judge::VerdictKind::Inconclusive;
    CHECK(year.made().concerns.empty());
    CHECK(year.made().limits.size() == limits);
    CHECK(is_supported());
    year.spring.title = "another scenario";
    CHECK(year.made().concerns.empty());
    CHECK(year.made().limits.size() == limits + 1);
  }
}

TEST_CASE("only a conclusive test of a part that takes part measures a service's recovery") {
  Year year;
  year.file.resize(year.file.find("findings:"));
  year.replace("days: 200", "days: 366");
  year.spring.verdict.verdict = judge::VerdictKind::Inconclusive;
  year.autumn.verdict.strength.faults["lose-answer"] = 1;
  year.autumn.verdict.strength.other_parts_hit = {"bystander"};
  year.autumn.outages["bystander"].ms = {100};
  CHECK(year.made().concerns.empty());
  year.autumn.outages.erase("payout");
  expect(year, Gravity::Missing, "no test measured a recovery");
}

}  // namespace roulette::chaos::evidence::programme
