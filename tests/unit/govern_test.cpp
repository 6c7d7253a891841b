// Who may run what: people, the log of their acts, approvals, the lever.
#include <catch2/catch.hpp>

#include <algorithm>
#include <ctime>
#include <filesystem>
#include <fstream>
#include <functional>
#include <optional>
#include <thread>
#include <tuple>
#include <vector>

#include "chaos/cluster/plan/cluster_plan.h"
#include "chaos/engine/strategy/one_run.h"
#include "chaos/engine/strategy/planned.h"
#include "chaos/evidence/govern/acts.h"
#include "chaos/evidence/govern/audited_run.h"
#include "chaos/evidence/govern/governed_run.h"
#include "chaos/evidence/govern/lever.h"
#include "chaos/evidence/govern/plan_facts.h"
#include "chaos/evidence/govern/requirement.h"
#include "chaos/experiment/footprint.h"
#include "chaos/experiment/yaml_tree.h"
#include "common/crypto/hash.h"
#include "tests/unit/governed_folder.h"
#include "tests/unit/system_run.h"

namespace roulette::chaos::evidence::govern {
namespace {

namespace fs = std::filesystem;
using experiment::Experiment;
using test::GovernedFolder;

Experiment experiment(const std::string& more = "") {
  auto read =
      experiment::parse_experiment(roulette::test::system_experiment() + more, "payout.yaml");
  REQUIRE(read.ok());
  return std::move(read).value();
}

Result<std::unique_ptr<GovernedRun>> begin(const GovernedFolder& folder, const Experiment& what,
                                           const std::string& who = "ada") {
  return GovernedRun::begin(folder.actor(who), what, experiment::draw_schedule(what));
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
  const auto entry = write_entry(folder.actor(who), act,
                                 [&](const GovernanceState&) -> Result<json> { return facts; });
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
  CHECK_FALSE(note(folder, "ada", acts::kCreated).ok());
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
  const experiment::Schedule schedule = experiment::draw_schedule(payout);
  cluster.system.reset();
  cluster.built_in = roulette::chaos::cluster::experiment_on({}).built_in;
  const GovernedFolder usual, strict(true);
  CHECK(GovernedRun::begin(usual.actor("ada"), cluster, schedule).ok());
  CHECK_FALSE(GovernedRun::begin(strict.actor("ada"), cluster, schedule).ok());
  const GovernanceState state = read_log(usual.log()).state;
  for (const json& unknown : {json("Cluster"), json(""), json(1)})
    CHECK(state.needs_approval({{"kind", unknown}}));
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
    const auto engaged = engage_lever(folder.actor(who), "money moves twice");
    REQUIRE(engaged.ok());
    CHECK(engaged->logged.ok());
    check_refused(folder, experiment(), "money moves twice");
    CHECK_FALSE(release_lever(folder.actor(who), "it was me").ok());
    CHECK_FALSE(release_lever(folder.actor("otto"), "an auditor").ok());
    // Whoever deletes the file has released nothing.
    fs::remove(folder.path / kLeverFile);
    check_refused(folder, experiment(), "the lever is engaged by " + std::string(who));
    REQUIRE(release_lever(folder.actor("carol"), "looked into").ok());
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
  CHECK_FALSE(release_lever(folder.actor("alan"), "an operator").ok());
  CHECK(release_lever(folder.actor("dan"), "an approver").ok());
}

TEST_CASE("the lever needs no key and no log") {
  const GovernedFolder folder;
  folder.put_log("damaged");
  const auto engaged = engage_lever({folder.path, nullptr}, "fire");
  REQUIRE(engaged.ok());
  CHECK_FALSE(engaged->logged.ok());
  CHECK(lever_says(folder.path) == "fire");
  CHECK(engage_lever(folder.actor("vera"), "fire").ok());
  // Whoever takes the folder away leaves nobody free to strike.
  fs::remove_all(folder.path);
  CHECK(lever_says(folder.path));
}

TEST_CASE("a lever file without a reason does not hide the reason in the latch") {
  const GovernedFolder folder;
  REQUIRE(engage_lever({folder.path, nullptr}, "fire").ok());
  fs::remove(folder.path / kLeverFile);
  REQUIRE(engage_lever({folder.path, nullptr}, "").ok());
  CHECK(lever_says(folder.path) == "fire");
  // As `touch` and released versions leave the file.
  for (const char* stored : {"", "no reason given\n"}) {
    std::ofstream(folder.path / kLeverFile) << stored;
    CHECK(lever_says(folder.path) == "fire");
  }
  std::ofstream(folder.path / kLeverFile) << "flood\n";
  CHECK(lever_says(folder.path) == "flood");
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

// ---- explorations ----

namespace {

json at_turn(json rule) {
  return {{"sequence", json::object()}, {"faults", json::array({std::move(rule)})}};
}

json pause(const char* part, int after_ms) {
  return at_turn({{"target", {{"part", part}}},
                  {"signal", "SIGSTOP"},
                  {"recover", {{"how", "continue"}, {"after_ms", after_ms}}}});
}

// A payout service whose exploration may hit `payout` but not `db`.
json payout_file() {
  json file;
  REQUIRE(experiment::parse_yaml(roulette::test::system_experiment(), "payout.yaml", file).ok());
  json& extension = file["extensions"][0];
  extension["system"]["parts"]["db"] = {{"command", {"db"}}};
  extension["explore"] = {
      {"parts", {"payout"}}, {"skip", {"lose-request"}}, {"pause_ms", 4000}, {"absence_ms", 5000}};
  return file;
}

json signer_file() {
  return json::parse(R"({"title": "T", "description": "D", "extensions": [{
    "name": "quorum-roulette", "version": 1, "workload": {"duration_s": 40},
    "explore": {"pause_ms": 1000},
    "system": {
      "parts": {"a": {"command": ["s"]}, "b": {"command": ["s"]}, "c": {"command": ["s"]}},
      "signing": {"scheme": "bip340", "objectives": {"outage_ms": 2000, "p99_ms": 900},
        "quorum": {"parts": ["a", "b", "c"], "threshold": 2},
        "test_key": "79be667ef9dcbbac55a06295ce870b07029bfcdb2dce28d959f2815b16f81798",
        "request": {"url": "http://127.0.0.1:7000/", "body": {"d": "{digest_hex}"},
                    "signature": "/s"}}}}]})");
}

Experiment valid(Result<Experiment> read) {
  INFO((read ? "" : read.error().message));
  REQUIRE(read.ok());
  return std::move(read).value();
}

// One minute of exploration, planned by ada.
struct Exploration {
  // `unknown`: a kind of fault that the release which planned it did not have.
  explicit Exploration(const json& file, bool approved = true, const std::string& unknown = "")
      : explored(valid(experiment::parse_experiment(file.dump(1), "payout.yaml"))) {
    folder.now = std::max<std::int64_t>(folder.now, std::time(nullptr));
    Experiment budgeted = explored;
    budgeted.workload.duration_s = 60;
    facts = engine::planned(folder.path, budgeted, engine::PlanKind::Exploration).value();
    facts.update({{"from", folder.now}, {"until", folder.now + 86'400}});
    facts["explore"]["kinds"].erase(unknown);
    REQUIRE(note(folder, "ada", acts::kPlanned, facts).ok());
    if (approved) REQUIRE((folder.approve("bob", 2).ok() && folder.approve("carol", 2).ok()));
  }
  [[nodiscard]] Experiment run(const json& changes) const {
    return valid(experiment::derived_experiment(explored, changes));
  }
  [[nodiscard]] bool allows(const Experiment& what) const {
    return GovernedRun::may_begin(folder.actor("ada"), what, experiment::draw_schedule(what)).ok();
  }
  [[nodiscard]] Result<std::optional<std::uint32_t>> seconds_left() const {
    engine::RunOptions options;
    options.govern = folder.path.string();
    return engine::approved_seconds(explored, options);
  }

  GovernedFolder folder;
  Experiment explored;
  json facts;
};

}  // namespace

TEST_CASE("an approved exploration allows only its parts, its kinds of fault and its pause") {
  const Exploration plan(payout_file(), true, "SIGTERM");
  CHECK(plan.allows(plan.run({{"observe", true}, {"seed", 99}, {"title", "Observe"}})));
  CHECK(plan.allows(plan.run(pause("payout", 5000))));
  check_refused(plan.folder, plan.run(pause("payout", 5001)), "SIGSTOP for at most 5000 ms");
  check_refused(plan.folder, plan.run(pause("db", 100)), "does not allow faults in db");

  const json point{{"point", "node-rpc.sendrawtransaction.request.before"}};
  json rule{{"target", "sender"}, {"trigger", point}, {"signal", "SIGKILL"}};
  check_refused(plan.folder, plan.run(at_turn(rule)), "does not allow faults in db");
  rule["among"] = {"payout"};
  CHECK(plan.allows(plan.run(at_turn(rule))));
  rule["signal"] = "SIGTERM";
  check_refused(plan.folder, plan.run(at_turn(rule)), "does not allow the fault SIGTERM");
  rule.update({{"signal", "SIGSTOP"}, {"recover", {{"how", "none"}}}});
  check_refused(plan.folder, plan.run(at_turn(rule)), "does not allow the fault no-recovery");

  rule = {{"target", {{"tap", "node-rpc"}}}, {"trigger", point}, {"do", "lose-request"}};
  check_refused(plan.folder, plan.run(at_turn(rule)), "does not allow the fault lose-request");
  rule.update({{"do", "delay"}, {"delay_ms", 4000}});
  CHECK(plan.allows(plan.run(at_turn(rule))));
  rule["delay_ms"] = 4001;
  check_refused(plan.folder, plan.run(at_turn(rule)), "delay for at most 4000 ms");

  rule = {{"target", "chain"}, {"do", "hold-blocks"}, {"for_ms", 30'000}};
  CHECK(plan.allows(plan.run(at_turn(rule))));
  rule["do"] = "evict";
  check_refused(plan.folder, plan.run(at_turn(rule)), "evict for at most 4000 ms");
  rule.update({{"target", "client"}, {"do", "late-retry"}});
  CHECK(plan.allows(plan.run(at_turn(rule))));
}

TEST_CASE("an approved exploration allows no other file and no heavier load") {
  const Exploration plan(payout_file());
  const std::vector<std::tuple<const char*, json, const char*>> changes{
      {"/system/parts/db/command", {"rm"}, "explores another file"},
      {"/system/taps/node-rpc/to", "127.0.0.1:18444", "explores another file"},
      {"/governance", "required", "explores another file"},
      {"/workload/clients", 9, "no higher `clients`"},
      {"/workload/rate_per_s", 20.5, "no higher `rate_per_s`"},
      {"/workload/duplicate_share", 0.0001, "no higher `duplicate_share`"},
      {"/workload/max_amount_sat", 2'000'001, "no higher `max_amount_sat`"},
      {"/workload/think_ms", 149, "no lower `think_ms`"}};
  for (const auto& [pointer, value, why] : changes) {
    json file = payout_file();
    file["extensions"][0][json::json_pointer(pointer)] = value;
    check_refused(plan.folder, valid(experiment::parse_experiment(file.dump(), "payout.yaml")),
                  why);
  }
  CHECK(plan.allows(plan.run({{"workload", {{"duration_s", 9}, {"clients", 0}}}})));

  // A reproduction is an ordinary file, and its own `explore` widens nothing.
  json file = payout_file();
  CHECK(plan.allows(valid(experiment::parse_experiment(file.dump(), "reproduce-1.yaml"))));
  file["extensions"][0].erase("explore");
  file["extensions"][0].update(pause("db", 100));
  check_refused(plan.folder, valid(experiment::parse_experiment(file.dump(), "reproduce-1.yaml")),
                "does not allow faults in db");
}

TEST_CASE("an approved exploration of a signer does not cover real messages that it lacked") {
  json file = signer_file();
  json& signing = file["extensions"][0]["system"]["signing"];
  signing.erase("request");
  signing["driver"]["command"] = json::array({"driver"});
  const Exploration plan(file);
  signing["real_messages"] = {{"worthless", true}, {"hash", "sha256"}};
  check_refused(plan.folder, valid(experiment::parse_experiment(file.dump(), "payout.yaml")),
                "explores another file");
  const Exploration wider(file);
  CHECK(wider.allows(wider.run(pause("a", 1000))));
}

TEST_CASE("an approved exploration of a signer binds probes, recoveries and the blast radius") {
  const Exploration plan(signer_file());
  CHECK(plan.allows(plan.run(at_turn({{"probe", "member-rejoins"}}))));
  CHECK(plan.allows(plan.run(pause("a", 35'000))));
  check_refused(plan.folder, plan.run(pause("a", 35'001)), "for at most 35000 ms");
  const json threshold = at_turn({{"probe", "threshold-enforced"}});
  check_refused(plan.folder, plan.run(threshold), "does not allow the fault threshold-enforced");
  CHECK(plan.facts.at("blast_radius").at("the quorum's members") == 1);

  json file = signer_file();
  json& extension = file["extensions"][0];
  extension["explore"]["also"] = {"threshold-enforced"};
  extension["system"]["parts"]["a"]["data"] = {{"dir", "/srv/a"}, {"disposable", true}};
  const Exploration wider(file);
  CHECK(wider.allows(wider.run(threshold)));
  CHECK(wider.facts.at("blast_radius").at("the quorum's members") == 2);
  json rule{{"target", {{"part", "a"}}}, {"signal", "SIGKILL"}, {"recover", {{"how", "wiped"}}}};
  check_refused(wider.folder, wider.run(at_turn(rule)), "does not allow the fault wiped");
  extension["blast_radius"] = {{"signers", 3}};
  check_refused(wider.folder, valid(experiment::parse_experiment(file.dump(), "payout.yaml")),
                "explores another file");
}

TEST_CASE("an approval that lacks a kind of fault does not allow the exploration") {
  const Exploration plan(payout_file(), true, "SIGTERM");
  CHECK_FALSE(plan.seconds_left().ok());
  CHECK_FALSE(engine::checked_plan(plan.folder.path, plan.facts).ok());
}

TEST_CASE("the approved minutes of an exploration are shared by all its runs") {
  Exploration plan(payout_file());
  const auto lasting = [&](int duration_s) {
    return plan.run({{"workload", {{"duration_s", duration_s}, {"undisturbed_s", 0}}}});
  };
  CHECK(plan.seconds_left().value() == 60U);
  const auto first = begin(plan.folder, lasting(60));
  REQUIRE(first.ok());
  check_refused(plan.folder, lasting(1), "has 0 s left");
  plan.folder.now += 25;
  REQUIRE((*first)->ended("", "").ok());
  CHECK(plan.seconds_left().value() == 35U);
  check_refused(plan.folder, lasting(36), "has 35 s left");

  REQUIRE(begin(plan.folder, lasting(15), "alan").ok());  // it crashes, and never ends
  CHECK(plan.seconds_left().value() == 20U);
  const auto overrunning = begin(plan.folder, lasting(5));
  REQUIRE(overrunning.ok());
  plan.folder.now += 19;
  CHECK_FALSE((*overrunning)->must_stop(true));
  plan.folder.now += 1;
  CHECK((*overrunning)->must_stop(true));
  CHECK_FALSE((*overrunning)->must_stop(false));
  plan.folder.now += 9;
  REQUIRE((*overrunning)->ended("", "").ok());
  CHECK(plan.seconds_left().value() == 0U);
  CHECK(read_log(plan.folder.log()).state.is_used_up(2));
}

TEST_CASE("approvers see the amounts of payments on a chain with a driver") {
  json file = payout_file();
  json& extension = file["extensions"][0];
  extension["system"] = json::parse(R"({
    "parts": {"payout": {"command": ["payout"], "ready": {"tcp": "127.0.0.1:2"}}},
    "chain": {"rpc": "http://127.0.0.1:1", "driver": {"command": ["driver"]}},
    "payment": {"request": {"url": "http://127.0.0.1:2/{address}/{amount}"},
                "min_amount": "7", "max_amount": "18446744073709551617"}})");
  extension["workload"] = {{"duration_s", 20}};
  extension.erase("explore");
  extension.erase("faults");
  const Exploration plan(file, false);
  CHECK_THAT(engine::checked_plan(plan.folder.path, plan.facts).value(),
             Catch::Contains("Amount of each payment: 7 to 18446744073709551617,"));
}

TEST_CASE("approvers see the bounds of an exploration, and sign no others") {
  const Exploration plan(payout_file(), false);
  CHECK_THAT(plan.seconds_left().error().message, Catch::Contains("has 0 of 2 approvals"));
  check_refused(plan.folder, plan.run(json::object()), "has 0 of 2 approvals");
  CHECK_THAT(plan_sentence(plan.facts),
             Catch::StartsWith("Explore payout.yaml for 1 minute in all, in any number of runs, "
                               "and inject faults into payout (b by a). Allowed faults: confirm") &&
                 Catch::Contains("for at most 4 s at a time; SIGKILL, SIGSTOP") &&
                 Catch::Contains("for at most 5 s at a time; hold-blocks, late-retry for at most "
                                 "600 s at a time. The heaviest load: 8 clients") &&
                 Catch::Contains("down at once: 1 of payout."));
  CHECK(engine::checked_plan(plan.folder.path, plan.facts).ok());
  json forged = plan.facts;
  forged["explore"]["parts"].push_back("db");
  CHECK_FALSE(engine::checked_plan(plan.folder.path, forged).ok());
  forged["explore"]["kinds"]["SIGKILL"] = "always";
  CHECK_FALSE(note(plan.folder, "ada", acts::kPlanned, forged).ok());
}

TEST_CASE("the audit log of an exploration's run states the footprint of that run's file") {
  const Exploration plan(payout_file());
  const Experiment ran = plan.run(pause("payout", 100));
  const std::string log = begin(plan.folder, ran).value()->ended("", "").value();
  RecordedRun recorded{.experiment = to_hex(crypto::sha256(as_bytes(ran.text))),
                       .history = "",
                       .schedule = to_hex(experiment::draw_schedule(ran).hash),
                       .seed = ran.seed,
                       .duration_s = ran.workload.duration_s,
                       .approval_scope = "system",
                       .footprint = experiment::footprint_of(ran).dump()};
  CHECK(check_audited_run(log, recorded).findings.empty());
  recorded.footprint = experiment::footprint_of(plan.run(pause("db", 100))).dump();
  CHECK_THAT(check_audited_run(log, recorded).findings.at(0), Catch::Contains("footprint"));
}

}  // namespace roulette::chaos::evidence::govern
