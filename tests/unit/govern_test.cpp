// Who may run what: people, the log of their acts, approvals, the lever.
#include <catch2/catch.hpp>

#include <filesystem>
#include <fstream>
#include <functional>
#include <thread>
#include <vector>

#include "chaos/govern/acts.h"
#include "chaos/govern/audited_run.h"
#include "chaos/govern/governed_run.h"
#include "chaos/govern/lever.h"
#include "chaos/govern/plan_facts.h"
#include "chaos/govern/requirement.h"
#include "common/crypto/hash.h"
#include "tests/unit/governed_folder.h"
#include "tests/unit/system_run.h"

namespace roulette::govern {
namespace {

namespace fs = std::filesystem;
using chaos::Experiment;
using nlohmann::json;
using test::GovernedFolder;

Experiment experiment(const std::string& more = "") {
  auto read = chaos::parse_experiment(roulette::test::system_experiment() + more, "payout.yaml");
  REQUIRE(read.ok());
  return std::move(read).value();
}

Result<std::unique_ptr<GovernedRun>> begin(const GovernedFolder& folder, const Experiment& what,
                                           const std::string& who = "ada") {
  return GovernedRun::begin(folder.seat(who), what, chaos::draw_schedule(what));
}

void check_refused(const GovernedFolder& folder, const Experiment& what, const std::string& why,
                   const std::string& who = "ada") {
  const auto run = begin(folder, what, who);
  REQUIRE_FALSE(run.ok());
  INFO(run.error().message);
  CHECK(run.error().kind == ErrorKind::Preflight);
  CHECK(run.error().message.find(why) != std::string::npos);
  // And it is known to have been tried.
  const Reading log = read_log(folder.log());
  CHECK(log.findings.empty());
  CHECK(log.entries.back().act == acts::kRefused);
  CHECK(log.entries.back().who == who);
}

Status note(const GovernedFolder& folder, const std::string& who, std::string_view act,
            const json& facts = json::object()) {
  const auto entry =
      write_entry(folder.seat(who), act, [&](const Standing&) -> Result<json> { return facts; });
  return entry ? Status{} : entry.error();
}

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> out;
  for (std::size_t at = 0; at < text.size();) {
    const std::size_t end = text.find('\n', at);
    out.push_back(text.substr(at, end - at));
    at = end + 1;
  }
  return out;
}

std::string joined(const std::vector<std::string>& lines) {
  std::string out;
  for (const std::string& line : lines) out += line + "\n";
  return out;
}

}  // namespace

TEST_CASE("an entry that was removed, altered, moved or added is named by its line") {
  const GovernedFolder folder;
  for (int i = 0; i < 5; ++i) REQUIRE(note(folder, "ada", acts::kProvisioned, {{"round", i}}).ok());
  const std::vector<std::string> whole = lines_of(folder.log());
  REQUIRE(read_log(joined(whole)).findings.empty());
  using Lines = std::vector<std::string>;
  const std::vector<std::pair<std::function<void(Lines&)>, std::string>> forgeries{
      {[](Lines& l) { l.erase(l.begin() + 3); }, "audit.ndjson:4: entry 3 is missing"},
      {[](Lines& l) { l.erase(l.begin() + 3, l.begin() + 5); },
       "audit.ndjson:4: entry 3 to 4 are missing"},
      {[](Lines& l) { l.erase(l.begin() + 1); }, "audit.ndjson:2: entry 1 is missing"},
      {[](Lines& l) { std::swap(l[3], l[4]); }, "audit.ndjson:4: entry 3 is missing"},
      {[](Lines& l) { l.insert(l.begin() + 4, l[3]); },
       "audit.ndjson:5: entry 3 comes after entry 3: it was moved or added"},
      {[](Lines& l) { l[3].replace(l[3].find("\"round\":1"), 9, "\"round\":7"); },
       "audit.ndjson:4: entry 3 has no valid signature by ada"},
      {[](Lines& l) { l[3].insert(1, " "); }, "audit.ndjson:4: not a valid log entry"},
      {[](Lines& l) { l[0] = "{}"; }, "audit.ndjson:1: not the header"},
      {[](Lines& l) { l.clear(); }, "audit.ndjson:1: it is empty"}};
  for (const auto& [forge, said] : forgeries) {
    Lines lines = whole;
    forge(lines);
    const Reading log = read_log(joined(lines));
    REQUIRE_FALSE(log.findings.empty());
    CHECK(log.findings.front().starts_with(said));
    // And nobody acts on such a log.
    folder.put_log(joined(lines));
    CHECK_FALSE(note(folder, "ada", acts::kProvisioned).ok());
  }
}

TEST_CASE("who signs an earlier entry anew is found by the entry behind it") {
  const GovernedFolder folder;
  for (int i = 0; i < 3; ++i) REQUIRE(note(folder, "ada", acts::kProvisioned, {{"round", i}}).ok());
  std::vector<std::string> lines = lines_of(folder.log());
  json entry = json::parse(lines[2]).at("entry");
  entry["facts"]["round"] = 7;
  lines[2] = entry_line(entry, *test::key_of("ada")).value();
  const Reading log = read_log(joined(lines));
  REQUIRE(log.findings.size() == 1);
  CHECK(log.findings.front() ==
        "audit.ndjson:4: entry 3 has the wrong hash of entry 2: the chain is broken");
}

TEST_CASE("an entry that a crash cut off never was, and the next one says so") {
  const GovernedFolder folder;
  REQUIRE(note(folder, "ada", acts::kProvisioned).ok());
  const std::string whole = folder.log();
  folder.put_log(whole + whole.substr(whole.size() - 50, 40));
  CHECK(read_log(folder.log()).torn_bytes == 40);
  REQUIRE(note(folder, "ada", acts::kProvisioned).ok());
  const Reading log = read_log(folder.log());
  CHECK(log.findings.empty());
  CHECK(log.torn_bytes == 0);
  CHECK(log.entries.back().facts.at("torn_bytes_before") == 40);
}

TEST_CASE("those who write at the same time leave one whole log") {
  const GovernedFolder folder;
  std::vector<std::thread> writers;
  for (const char* who : {"ada", "alan", "vera", "otto"})
    writers.emplace_back([&folder, who] {
      for (int i = 0; i < 2; ++i) static_cast<void>(note(folder, who, acts::kRefused));
    });
  for (std::thread& writer : writers) writer.join();
  const Reading log = read_log(folder.log());
  CHECK(log.findings.empty());
  CHECK(log.entries.size() == 9);
}

TEST_CASE("nobody acts beyond his role, and a stranger not at all") {
  const GovernedFolder folder;
  CHECK_FALSE(note(folder, "eve", acts::kProvisioned).ok());
  CHECK_FALSE(note(folder, "ada", "made-up").ok());
  CHECK_FALSE(note(folder, "ada", acts::kFounded).ok());
  for (const char* who : {"vera", "otto", "bob"}) {
    CHECK_FALSE(note(folder, who, acts::kProvisioned).ok());
    check_refused(folder, experiment(), "a role that may not log 'ran'", who);
  }
  const std::uint64_t plan = folder.plan(experiment());
  for (const char* who : {"ada", "alan", "vera", "otto"})
    CHECK_FALSE(folder.approve(who, plan).ok());
  CHECK(folder.approve("bob", plan).ok());
}

TEST_CASE("people who could not check each other are refused") {
  const auto person = [](const char* name, Role role) {
    return Person{name, role, test::key_of(name)->public_key()};
  };
  People good;
  good.all = {person("ada", Role::Operator), person("bob", Role::Approver),
              person("carol", Role::Approver)};
  REQUIRE(read_people(people_json(good)).ok());
  const auto refused = [&](const std::function<void(People&)>& change) {
    People people = good;
    change(people);
    return !read_people(people_json(people)).ok();
  };
  CHECK(refused([](People& p) { p.approvals_needed = 0; }));
  CHECK(refused([](People& p) { p.approvals_needed = 3; }));
  CHECK(refused([](People& p) { p.all[2].key = p.all[1].key; }));
  CHECK(refused([](People& p) { p.all[2].name = "bob"; }));
  CHECK(refused([](People& p) { p.all[2].name = "Bob "; }));
  CHECK(refused([](People& p) { p.all.erase(p.all.begin()); }));
}

TEST_CASE("a run on somebody's system needs a plan that enough others approved") {
  GovernedFolder folder;
  const Experiment what = experiment();
  check_refused(folder, what, "needs a plan with 2 approvals");
  const std::uint64_t plan = folder.plan(what);
  check_refused(folder, what, "0 of 2 approvals");
  REQUIRE(folder.approve("bob", plan).ok());
  CHECK_FALSE(folder.approve("bob", plan).ok());
  check_refused(folder, what, "1 of 2 approvals");
  REQUIRE(folder.approve("carol", plan).ok());

  SECTION("one byte changed") {
    check_refused(folder, experiment("# \n"), "another experiment file");
  }
  SECTION("another seed, or more time") {
    Experiment other = what;
    other.seed += 1;
    check_refused(folder, other, "another seed");
    other = what;
    other.workload.duration_s += 1;
    check_refused(folder, other, "another duration");
  }
  SECTION("another machine or folder") {
    const fs::path here = fs::current_path();
    fs::current_path(folder.path);
    check_refused(folder, what, "another machine or folder");
    fs::current_path(here);
  }
  SECTION("before and after its time window") {
    folder.now += 3600;
    check_refused(folder, what, "is over");
    CHECK_FALSE(folder.approve("dan", plan).ok());
  }
  SECTION("once, even when the run died at once") {
    REQUIRE(begin(folder, what).ok());
    check_refused(folder, what, "was used by run");
    // Another plan of the same file is another run.
    const std::uint64_t next = folder.plan(what);
    REQUIRE((folder.approve("bob", next).ok() && folder.approve("dan", next).ok()));
    CHECK(begin(folder, what).ok());
  }
  SECTION("its time window ends while it strikes") {
    const auto run = begin(folder, what);
    REQUIRE(run.ok());
    CHECK_FALSE((*run)->must_stop(true));
    folder.now += 3600;
    CHECK((*run)->must_stop(true));
    CHECK_FALSE((*run)->must_stop(false));
  }
}

TEST_CASE("a cluster of the tool's own needs no approval, unless the people say so") {
  const Experiment payout = experiment();
  Experiment cluster = payout;  // what a schedule is drawn from stays
  const chaos::Schedule schedule = chaos::draw_schedule(payout);
  cluster.system.reset();
  const GovernedFolder usual, strict(true);
  CHECK(GovernedRun::begin(usual.seat("ada"), cluster, schedule).ok());
  CHECK_FALSE(GovernedRun::begin(strict.seat("ada"), cluster, schedule).ok());
  const Standing standing = read_log(usual.log()).standing;
  for (const json& unknown : {json("Cluster"), json(""), json(1)})
    CHECK(standing.needs_approval({{"kind", unknown}}));
}

TEST_CASE("a plan reads as a sentence with everything that its approval binds") {
  json plan{{"name", "pay.yaml"},
            {"duration_s", 15},
            {"seed", 7},
            {"strikes", 1},
            {"targets", {"db", "pay (unit pay)"}},
            {"blast_radius", {{"db", 1}}},
            {"place", "host:/srv"},
            {"from", 0},
            {"until", 3600}};
  CHECK(plan_sentence(plan) ==
        "Run pay.yaml once, for 15 s with seed 7, and inject 1 fault into db, pay (unit pay). The "
        "most that may be down at once: 1 of db. It runs from host:/srv. The plan is valid from "
        "1970-01-01 00:00:00 UTC until 1970-01-01 01:00:00 UTC.");
  plan["search"] = json::array();
  CHECK(plan_sentence(plan).starts_with("Run pay.yaml up to 100 times"));
  // The rules accept any type for these, so a signed log may hold them.
  for (const char* key : {"name", "targets", "blast_radius", "place"}) plan[key] = 5;
  CHECK_NOTHROW(plan_sentence(plan));
}

TEST_CASE("every role engages the lever, and another person releases it") {
  for (const char* who : {"vera", "ada", "bob", "otto"}) {
    const GovernedFolder folder;
    const std::uint64_t plan = folder.plan(experiment());
    REQUIRE((folder.approve("bob", plan).ok() && folder.approve("carol", plan).ok()));
    const auto engaged = engage_lever(folder.seat(who), "money moves twice");
    REQUIRE(engaged.ok());
    CHECK(engaged->logged.ok());
    check_refused(folder, experiment(), "money moves twice");
    CHECK_FALSE(release_lever(folder.seat(who), "it was me").ok());
    CHECK_FALSE(release_lever(folder.seat("otto"), "an auditor").ok());
    // Whoever deletes the file has released nothing.
    fs::remove(folder.path / kLeverFile);
    check_refused(folder, experiment(), "the lever is engaged by " + std::string(who));
    REQUIRE(release_lever(folder.seat("carol"), "looked into").ok());
    CHECK(begin(folder, experiment()).ok());
  }
}

TEST_CASE("a lever made by hand stops a run, and an approver releases it") {
  const GovernedFolder folder;
  const std::uint64_t plan = folder.plan(experiment());
  REQUIRE((folder.approve("bob", plan).ok() && folder.approve("carol", plan).ok()));
  const auto run = begin(folder, experiment());
  REQUIRE(run.ok());
  CHECK_FALSE((*run)->must_stop(true));
  std::ofstream(folder.path / kLeverFile).flush();
  CHECK((*run)->must_stop(true));
  CHECK((*run)->must_stop(false));
  check_refused(folder, experiment(), "the lever is engaged");
  fs::remove(folder.path / kLeverFile);
  check_refused(folder, experiment(), "the lever is engaged");
  CHECK_FALSE(release_lever(folder.seat("alan"), "an operator").ok());
  CHECK(release_lever(folder.seat("dan"), "an approver").ok());
}

TEST_CASE("the lever needs no key and no log") {
  const GovernedFolder folder;
  folder.put_log("damaged");
  const auto engaged = engage_lever({folder.path, nullptr}, "fire");
  REQUIRE(engaged.ok());
  CHECK_FALSE(engaged->logged.ok());
  CHECK(lever_says(folder.path) == "fire");
  CHECK(engage_lever(folder.seat("vera"), "fire").ok());
  // Whoever takes the folder away leaves nobody free to strike.
  fs::remove_all(folder.path);
  CHECK(lever_says(folder.path));
}

TEST_CASE("a second configuration directory cannot switch the machine's requirement off") {
  const GovernedFolder machine, other;
  for (const fs::path& folder : {machine.path, other.path})
    std::ofstream(folder / kMachineFile) << "folder: " << folder.string() << "\n";
  const auto obeyed = [](const fs::path& directory, const fs::path& extra) -> std::string {
    const auto required = read_requirements(directory, extra);
    if (!required) return "refused";
    const auto folder = folder_meeting(*required, std::nullopt);
    return folder ? folder->value_or("off") : "refused";
  };
  const fs::path absent = machine.path / "absent";
  CHECK(obeyed(absent, "") == "off");
  CHECK(obeyed(machine.path, "") == machine.path.string());
  CHECK(obeyed(machine.path, other.path) == "refused");
  CHECK(obeyed(machine.path, absent) == "refused");
  fs::create_symlink("nowhere", absent);
  CHECK(obeyed(absent, "") == "refused");
}

TEST_CASE("a bundle's audit log is of this run, up to its end") {
  const roulette::test::SystemRun run;
  const GovernedFolder folder;
  const std::string log = folder.allowed(run.experiment, run.path());
  const auto digest = [&](const char* file) {
    return to_hex(crypto::sha256(as_bytes(run.read(file))));
  };
  const RecordedRun recorded{.experiment = digest("experiment.yaml"),
                             .history = digest("history.ndjson"),
                             .schedule = run.facts.schedule_hash,
                             .seed = run.experiment.seed,
                             .duration_s = run.experiment.workload.duration_s,
                             .approval_scope = "system"};
  const AuditedRun good = check_audited_run(log, recorded);
  CHECK(good.findings.empty());
  CHECK(good.who == "ada");
  CHECK(good.approvers == std::vector<std::string>{"bob", "carol"});
  const auto found = [](const std::string& text, const RecordedRun& other) {
    const AuditedRun audited = check_audited_run(text, other);
    return audited.findings.empty() ? "" : audited.findings.front();
  };
  std::vector<std::string> lines = lines_of(log);
  lines.pop_back();
  CHECK(found(joined(lines), recorded).find("entries are missing at its end") != std::string::npos);
  CHECK(found(log + "{\"entry\"", recorded).find("cut short") != std::string::npos);
  RecordedRun other = recorded;
  other.history = digest("experiment.yaml");
  CHECK(found(log, other).find("does not match this run's history.ndjson") != std::string::npos);
  other = recorded;
  other.approval_scope = "cluster";
  CHECK(found(log, other).find("kind of system") != std::string::npos);
  other = recorded;
  other.experiment = other.history;
  CHECK(found(log, other).find("does not match this run's experiment.yaml") != std::string::npos);
}

}  // namespace roulette::govern
