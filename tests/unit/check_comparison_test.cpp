// The columns of a comparison and its table, against values worked out by hand.
#include <catch2/catch.hpp>

#include "chaos/cluster/comparison/cluster_metrics.h"
#include "chaos/engine/comparison/comparison.h"
#include "chaos/engine/comparison/comparison_text.h"
#include "common/json/json.h"

namespace roulette::chaos::engine {
namespace {

// One withdrawal, asked at `at_ms` and signed at `signed_ms` (never, when it is 0).
void add(cluster::History& history, const std::string& key, std::int64_t at_ms,
         std::int64_t signed_ms, int status = 202) {
  judge::RecordedOperation op;
  op.op = history.operations.size() + 1;
  op.key = key;
  op.intent = "new";
  op.intended_us = at_ms * 1000 - 500;
  op.invoked_us = at_ms * 1000;
  op.answered = true;
  op.answered_us = at_ms * 1000 + 2000;
  op.status = status;
  op.id = status == 202 ? "id-" + key : "";
  op.state = status == 202 ? "planned" : "";
  history.operations.push_back(op);
  if (signed_ms == 0) return;
  cluster::SignedApplied event;
  event.t_us = signed_ms * 1000;
  event.withdrawal_id = "id-" + key;
  history.events.signed_applied.push_back(event);
}

void add_phase(cluster::History& history, const std::string& name, std::int64_t at_ms) {
  judge::Phase phase;
  phase.name = name;
  phase.t_us = at_ms * 1000;
  history.events.phases.push_back(phase);
}

void add_fault(cluster::History& history, const std::string& role, std::int64_t at_ms) {
  judge::FaultRecord fault;
  fault.role = role;
  fault.recover = "restart";
  fault.fired = true;
  fault.sent_us = at_ms * 1000;
  history.faults.push_back(fault);
}

// Load from 1 s to 10 s.
cluster::History a_run() {
  cluster::History history;
  add_phase(history, "undisturbed", 1000);
  add_phase(history, "disturbed", 3000);
  add_phase(history, "drain", 10'000);
  return history;
}

RunFigures measured(const cluster::History& history) {
  RunFigures out;
  cluster::measure_metrics(history, 1000, out);
  return out;
}

void add_life(cluster::History& history, const std::string& name,
              std::optional<std::uint64_t> cpu_us) {
  judge::ProcessSpawned spawned;
  spawned.name = name;
  history.events.spawned.push_back(spawned);
  judge::Exited exited;
  exited.name = name;
  exited.cpu_us = cpu_us;
  history.events.exited.push_back(exited);
}

void add_traffic(cluster::History& history, const std::string& name, const std::string& peer,
                 std::uint64_t messages, std::uint64_t bytes) {
  judge::Traffic traffic;
  traffic.name = name;
  traffic.peer = peer;
  traffic.messages = messages;
  traffic.bytes = bytes;
  history.events.traffic.push_back(traffic);
}

RunFigures figures(double stall_ms, std::uint64_t failed = 0) {
  RunFigures out;
  out.verdict = judge::VerdictKind::Pass;
  out.requested = 100;
  out.failed = failed;
  out.settled = 100 - failed;
  out.has_load = true;
  out.longest_stall_ms = stall_ms;
  return out;
}

Comparison comparison(const std::vector<RunFigures>& frost, const std::vector<RunFigures>& single) {
  Comparison out;
  out.late_ms = 1000;
  out.operations = "withdrawals";
  out.completion = "signature";
  out.machine_json = "{}";
  out.variants = {{"frost", "frost", "3 of 5", {}, frost},
                  {"single", "single", "1 of 1", {}, single}};
  return out;
}

bool says(const std::string& text, const std::string& words) {
  INFO(text);
  return text.find(words) != std::string::npos;
}

}  // namespace

TEST_CASE("a comparison's outage is what a client waits, also behind a backlog") {
  cluster::History history = a_run();
  add(history, "a", 1000, 1100);
  // Nothing is asked from 1100 to 4000: no outage, whatever the time.
  add(history, "b", 4000, 4700);
  add(history, "c", 4500, 5000);
  add(history, "d", 6000, 6400);
  add(history, "e", 6100, 6900);  // the signature of the earlier d does not end its wait
  CHECK(measured(history).longest_stall_ms == 800);
  CHECK_FALSE(measured(history).stalled_to_the_end);
  SECTION("a withdrawal that is refused for good waits no more") {
    add(history, "f", 8000, 0, 422);
    CHECK(measured(history).longest_stall_ms == 800);
  }
  SECTION("a withdrawal that is never signed waits until the end, and that is said") {
    add(history, "f", 8000, 0);
    CHECK(measured(history).longest_stall_ms == 2000);
    CHECK(measured(history).stalled_to_the_end);
  }
  SECTION("a withdrawal that is signed after the load counts in full") {
    add(history, "f", 8500, 14'000);
    CHECK(measured(history).longest_stall_ms == 5500);
  }
}

TEST_CASE("a fault's outage begins before the next fault, and says if it never ended") {
  cluster::History history = a_run();
  add(history, "a", 3900, 4800);
  add(history, "b", 5900, 6100);
  add_fault(history, "signer", 4000);
  add_fault(history, "coordinator", 6000);
  auto blows = measured(history).stall_by_blow;
  CHECK(blows.at("signer restart").ms == 800);
  CHECK(blows.at("coordinator restart").ms == 100);
  CHECK_FALSE(blows.at("coordinator restart").to_the_end);
  add(history, "c", 9000, 0);
  blows = measured(history).stall_by_blow;
  CHECK(blows.at("coordinator restart").ms == 1000);
  CHECK(blows.at("coordinator restart").to_the_end);
}

TEST_CASE("a fault's outage in a comparison is the one that the run's verdict states") {
  cluster::History history = a_run();
  add_fault(history, "signer", 4000);
  RunFigures out;
  engine::note_outages(
      history, judge::service_outages({{4'000'000, 4'300'000}, {8'000'000, 8'900'000}}),
      {{0, "signer", 100, true, 300}}, [](const judge::FaultRecord& one) { return one.role; }, out);
  CHECK(out.stall_by_blow.at("signer").ms == 300);
  CHECK(out.longest_stall_ms == 900);
}

TEST_CASE("an outage includes the wait for a restart only if nothing succeeded meanwhile") {
  cluster::History history = a_run();
  add(history, "a", 3990, 4005);  // it was complete when the fault took effect
  add(history, "b", 4100, 5300);
  add_fault(history, "signer", 4000);
  history.faults[0].reaped_us = 4'002'000;
  history.faults[0].restarted_us = 5'000'000;
  REQUIRE(measured(history).outages.size() == 1);
  CHECK(measured(history).outages[0].ms == 1200);
  CHECK(measured(history).outages[0].restart_ms == 900);
  add(history, "c", 4050, 4080);
  CHECK(measured(history).outages[0].restart_ms == 0);
}

TEST_CASE("late counts from the intended start, and only what was signed") {
  cluster::History history = a_run();
  add(history, "a", 2000, 2999);  // 999.5 ms after the intended start
  add(history, "b", 2000, 3000);  // 1000.5 ms
  add(history, "c", 2000, 0);
  CHECK(measured(history).late == 1);
}

TEST_CASE("the CPU of every life counts, and one life that tells nothing makes it null") {
  cluster::History history = a_run();
  cluster::TransactionRecord tx;
  tx.prevouts.resize(2);
  history.transactions.push_back(tx);
  add_life(history, "signer-0", 1000);
  add_life(history, "signer-0", 3000);
  add_life(history, "coordinator-0", 6000);
  add_life(history, "ledger-0", 77'000);
  CHECK(measured(history).cpu_us_per_signature == 5000.0);
  SECTION("an end without it") {
    add_life(history, "signer-1", {});
    CHECK_FALSE(measured(history).cpu_us_per_signature.has_value());
    CHECK(says(measured(history).no_cpu, "signer-1"));
  }
  SECTION("a life without an end") {
    history.events.exited.pop_back();
    history.events.exited.pop_back();
    CHECK_FALSE(measured(history).cpu_us_per_signature.has_value());
  }
}

TEST_CASE("messages are counted where they arrive, between signers and coordinators only") {
  cluster::History history = a_run();
  add_life(history, "signer-0", 1);
  add_life(history, "coordinator-0", 1);
  add_traffic(history, "signer-0", "coordinator", 3, 300);
  add_traffic(history, "coordinator-0", "signer", 4, 500);
  add_traffic(history, "coordinator-0", "ledger", 100, 9000);
  CHECK(measured(history).messages == 7U);
  CHECK(measured(history).bytes == 800U);
  add_life(history, "signer-1", 1);
  CHECK_FALSE(measured(history).messages.has_value());
  CHECK(says(measured(history).no_traffic, "signer-1"));
}

TEST_CASE("repeats become one number as the column says, and a missing value stays missing") {
  RunFigures first = figures(100, 1), second = figures(300, 2);
  first.messages = 10, first.bytes = 1000, second.no_traffic = "signer-1 tells nothing";
  first.txids = {"aa"}, second.txids = {"bb"};
  const Comparison both = comparison({first, second}, {});
  const auto json = roulette::json::parse(comparison_json(both));
  CHECK(json["format"] == "roulette-compare");
  const auto& frost = json["schemes"][0];
  CHECK(frost["failed"] == 3);
  CHECK(frost["settled"] == 197);
  CHECK(frost["longest_stall_ms"] == 300);
  CHECK(frost["p99_ms"]["disturbed"].is_null());
  CHECK(frost["p99_ratio"].is_null());
  CHECK(says(frost["sentence"].get<std::string>(), "3 of 200 withdrawals failed"));
  CHECK(frost["messages"].is_null());
  CHECK(frost["no_traffic"] == "signer-1 tells nothing");
  CHECK(frost["txids"].size() == 2);
  CHECK(frost["repeats"].size() == 2);
  CHECK(frost["intervals"]["longest_stall_ms"]["n"] == 2);
  CHECK(json["schemes"][1]["longest_stall_ms"].is_null());
  // One variant has no run with records: that is no pass.
  CHECK(comparison_verdict(both) == judge::VerdictKind::Inconclusive);
  const std::string csv = comparison_csv(both);
  CHECK(std::count(csv.begin(), csv.end(), '\n') == 3);
  CHECK(says(comparison_table(both), "frost"));
}

TEST_CASE("a run whose load was not recorded has no longest stall in compare.json") {
  const auto json =
      roulette::json::parse(comparison_json(comparison({figures(0)}, {RunFigures()})));
  CHECK(json["schemes"][0]["repeats"][0]["longest_stall_ms"] == 0);
  CHECK(json["schemes"][1]["repeats"][0].at("longest_stall_ms").is_null());
}

TEST_CASE("a comparison's table names its baseline and what the HSM is, and fits 100 columns") {
  RunFigures slow = figures(123'456, 99);
  for (std::int64_t i = 0; i < 1000; ++i)
    slow.latencies.disturbed.push_back({i * 10'000'000, 145'678.9});
  slow.verdict = judge::VerdictKind::Inconclusive;
  Comparison all = comparison({slow}, {slow});
  for (const char* name : {"musig2", "hsm", "a-variant-with-a-name-that-is-much-too-long"})
    all.variants.push_back(
        {name, std::string(name) == "hsm" ? "hsm" : "frost", "1 of 1", {}, {slow}});
  for (VariantFigures& variant : all.variants)
    variant.repeats[0].stall_by_blow = {{"coordinator rolled-back", {100, true}},
                                        {"signer restart", {123'456, false}}};
  all.variants[3].caveat = cluster::token_caveat("/usr/lib/softhsm/libsofthsm2.so");
  all.not_run = {{"other", std::string(300, 'x') + " " + std::string(60, 'y')}};
  all.not_run[0].why.replace(50, 1, " ").replace(120, 1, " ").replace(210, 1, " ");
  const std::string table = comparison_table(all);
  CHECK(says(table, "baseline: frost (3 of 5)"));
  CHECK(says(table, "hsm: its key is in SoftHSM, a program on this machine that is reached"));
  CHECK(says(table, "145679 (145679-145679)"));
  std::size_t begin = 0;
  for (std::size_t end = 0; (end = table.find('\n', begin)) != std::string::npos; begin = end + 1) {
    INFO(table.substr(begin, end - begin));
    CHECK(end - begin <= 100);
  }
  all.variants[3].caveat = "";
  CHECK_FALSE(says(comparison_table(all), "its key is in"));
}

TEST_CASE("a comparison is as good as its worst run") {
  RunFigures bad = figures(1);
  CHECK(comparison_verdict(comparison({figures(1)}, {bad})) == judge::VerdictKind::Pass);
  bad.verdict = judge::VerdictKind::Inconclusive;
  CHECK(comparison_verdict(comparison({figures(1)}, {bad})) == judge::VerdictKind::Inconclusive);
  RunFigures wrong = figures(1);
  wrong.verdict = judge::VerdictKind::Fail;
  CHECK(comparison_verdict(comparison({figures(1), bad}, {wrong})) == judge::VerdictKind::Fail);
  CHECK(comparison_verdict(comparison({}, {})) == judge::VerdictKind::Inconclusive);
}

}  // namespace roulette::chaos::engine
