// A small finished run on somebody's own payout service: see system_run.h.
#include "tests/unit/system_run.h"

#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "chaos/experiment/schedule.h"
#include "chaos/judge/run_journal.h"
#include "chaos/workload/payments/recorder.h"
#include "common/base/assert.h"

namespace roulette::test {
namespace {

using chaos::workload::payments::Order;
using chaos::workload::payments::PaymentStatus;

constexpr const char* kExperiment = R"(title: A payout service dies
description: Nobody is paid twice when it is killed between its broadcast and its books.
extensions:
  - name: quorum-roulette
    version: 1
    system:
      chain: {rpc: "http://127.0.0.1:18443", cookie: .cookie}
      parts: {payout: {pid_file: a, executable: b, returns_within_ms: 9000}}
      taps: {node-rpc: {listen: "127.0.0.1:18500", to: "127.0.0.1:18443"}}
      payment:
        request: {url: "http://127.0.0.1:8080/", body: {id: "{id}", to: "{address}"}}
        accepted: [200]
        refused: [409]
        paid_within_s: 5
    workload: {duration_s: 20, undisturbed_s: 5}
    faults:
      - target: {part: payout}
        trigger: {point: node-rpc.sendrawtransaction.answer.before}
        signal: SIGKILL
    floor: {settled: 3, kills: 1}
)";
constexpr const char* kPoint = "node-rpc.sendrawtransaction.answer.before";
constexpr chaos::judge::RunSpan kSpan{1'700'000'000, 1'700'000'030};  // Unix seconds
constexpr std::int64_t kPayoutFeeSat = 200;

constexpr std::int64_t ms(std::int64_t at) {
  return at * 1000;
}

json key_of(const Order& order, std::int64_t at_ms) {
  return {{"type", "key"},
          {"t_us", ms(at_ms)},
          {"key", order.id},
          {"client", 0},
          {"account", "service"},
          {"address", order.address},
          {"amount_sat", order.amount.small().value()}};
}

json invoke_of(const Order& order, int op, const char* intent, std::int64_t at_ms) {
  return {{"type", "invoke"},
          {"t_us", ms(at_ms)},
          {"op", op},
          {"key", order.id},
          {"coordinator", "service"},
          {"attempt", 1},
          {"intent", intent},
          {"intended_us", ms(at_ms)},
          {"account", "service"},
          {"address", order.address},
          {"amount_sat", order.amount.small().value()}};
}

json answer_to(int op, std::int64_t at_ms) {
  return {{"type", "answer"}, {"t_us", ms(at_ms)}, {"op", op}, {"status", 200}};
}

json no_answer_to(int op, const char* error, std::int64_t at_ms) {
  return {{"type", "no_answer"}, {"t_us", ms(at_ms)}, {"op", op}, {"error", error}};
}

json fault() {
  return {{"fault_id", 1},
          {"rule", 0},
          {"role", "payout"},
          {"trigger", "point"},
          {"point", kPoint},
          {"occurrence", 1},
          {"trigger_process", "node-rpc"},
          {"victim", "payout"},
          {"pid", 4711},
          {"signal", "SIGKILL"},
          {"recover", "restart"},
          {"over_budget", false},
          {"fired", true},
          {"hit", {{"t_us", ms(7'040)}, {"sequence", 1}, {"occurrence", 1}}},
          {"proof", {{"send_result", 0}, {"sent_us", ms(7'045)}, {"reaped_us", ms(7'050)}}},
          {"proven", true},
          {"sender", "payout"},
          {"sender_relation", "victim"},
          {"restarted_us", ms(8'000)},
          {"ready_us", ms(8'900)},
          {"why_not", ""}};
}

}  // namespace

std::string system_experiment() {
  return kExperiment;
}

SystemRun::SystemRun(Service service)
    : experiment(chaos::experiment::parse_experiment(kExperiment, "payout.yaml").value()) {
  path_ = (std::filesystem::temp_directory_path() / "roulette-XXXXXX").string();
  ROULETTE_ASSERT(::mkdtemp(path_.data()) != nullptr);
  facts.schedule_hash = to_hex(chaos::experiment::draw_schedule(experiment).hash);
  for (std::uint64_t i = 0; i < 3; ++i)
    orders.push_back({std::string(32, static_cast<char>('a' + i)), test_address(i + 1),
                      static_cast<std::int64_t>(20'000 + 1'000 * i)});
  record(service);
  close();
}

SystemRun::~SystemRun() {
  std::error_code ignored;
  std::filesystem::remove_all(path_, ignored);
}

void SystemRun::record(Service service) {
  write("experiment.yaml", kExperiment);
  json environment{{"format", "roulette-environment"},
                   {"version", 1},
                   {"chain", "http://127.0.0.1:18443"},
                   {"parts", {{"payout", {{"pid", 4711}, {"executable", "b"}}}}},
                   {"taps", {{"node-rpc", {{"listen", "127.0.0.1:18500"}}}}}};
  environment["terms"] = json::parse(chaos::experiment::terms_json(*experiment.system));
  write("environment.json", environment.dump(2) + "\n");
  record_requests();
  record_events();
  auto recorder = chaos::workload::payments::Recorder::create(path());
  ROULETTE_ASSERT(recorder.ok());
  TestChain chain;
  std::vector<Order> paid = orders;
  if (service == Service::Careless) paid.push_back(orders[1]);
  const std::int64_t sent_ms[] = {2'040, 7'040, 12'040, 9'040};
  chaos::workload::payments::NodeFacts node;
  for (std::size_t i = 0; i < paid.size(); ++i) {
    const bitcoin::Transaction tx = chain.pay({paid[i]});
    chain.mine({tx});
    txids.push_back(bitcoin::txid_to_hex(bitcoin::txid(tx)));
    node.arrivals.insert({paid[i].id, {ms(sent_ms[i] - 40), ms(sent_ms[i] + 60)}});
    node.transactions[txids.back()] = {ms(sent_ms[i] + 60),
                                       *bitcoin::total_amount(tx.outputs) + kPayoutFeeSat};
    (*recorder)->message({"node-rpc", "sendrawtransaction", true, i == 1 ? "held" : "passed", 200,
                          110, ms(sent_ms[i]), txids.back()});
  }
  if (service == Service::Careful)  // the same transaction once more
    (*recorder)->message(
        {"node-rpc", "sendrawtransaction", true, "passed", 200, 110, ms(9'040), txids[1]});
  for (const Order& order : orders)
    (*recorder)->status({order.id, PaymentStatus::Paid, ms(22'500)});
  chaos::workload::payments::RecordedChain blocks = chain.chain();
  blocks.holds = {{ms(7'042), ms(18'950), 101, 101}};
  ROULETTE_ASSERT((*recorder)->close(blocks, node, ms(60'000)).ok());
}

void SystemRun::record_requests() const {
  lines("history.ndjson", {{{"format", "roulette-history"}, {"version", 2}},
                           key_of(orders[0], 2'000),
                           invoke_of(orders[0], 0, "new", 2'001),
                           answer_to(0, 2'050),
                           key_of(orders[1], 7'000),
                           invoke_of(orders[1], 1, "new", 7'001),
                           no_answer_to(1, "read: closed", 7'051),
                           invoke_of(orders[1], 2, "retry", 7'400),
                           no_answer_to(2, "not sent: connection refused", 7'401),
                           invoke_of(orders[1], 3, "retry", 7'700),
                           no_answer_to(3, "not sent: connection refused", 7'701),
                           invoke_of(orders[1], 4, "retry", 9'000),
                           answer_to(4, 9'100),
                           key_of(orders[2], 12'000),
                           invoke_of(orders[2], 5, "new", 12'001),
                           answer_to(5, 12'050),
                           {{"type", "end"}, {"t_us", ms(22'000)}, {"keys", 3}, {"ops", 6}}});
  lines("faults.ndjson", {{{"format", "roulette-faults"}, {"version", 1}}, fault()});
}

void SystemRun::record_events() const {
  std::vector<json> all{{{"format", "roulette-events"}, {"version", 1}}};
  const auto add = [&](std::int64_t at_ms, const std::string& event, json fields) {
    fields.update({{"t_us", ms(at_ms)},
                   {"wall_us", ms(at_ms) + kSpan.start_s * 1'000'000},
                   {"process", "tool-0"},
                   {"boot", std::string(32, 'b')},
                   {"seq", all.size()},
                   {"event", event}});
    all.push_back(std::move(fields));
  };
  const auto phase = [&](std::int64_t at_ms, const char* name) {
    add(at_ms, "phase", {{"name", name}});
  };
  phase(500, "setup");
  phase(1'000, "undisturbed");
  phase(6'000, "disturbed");
  const std::pair<std::int64_t, const char*> moments[] = {
      {7'040, "hit"}, {7'045, "sent"}, {7'050, "reaped"}, {8'000, "restarted"}, {8'900, "ready"}};
  for (const auto& [at_ms, moment] : moments)
    add(at_ms, "fault", {{"fault_id", 1}, {"name", "payout"}, {"moment", moment}});
  phase(21'000, "drain");
  phase(22'000, "settle");
  lines("events.ndjson", all);
}

void SystemRun::close() const {
  const auto journal = chaos::judge::run_journal_json(path(), experiment, facts, kSpan);
  ROULETTE_ASSERT(journal.ok());
  write("journal.json", *journal);
  const auto verdict = chaos::judge::judge_folder(path());
  ROULETTE_ASSERT(verdict.ok());
  write("verdict.json", chaos::judge::verdict_json(*verdict));
}

std::string SystemRun::read(const std::string& file) const {
  std::ostringstream out;
  out << std::ifstream(path_ + "/" + file, std::ios::binary).rdbuf();
  return out.str();
}

void SystemRun::write(const std::string& file, const std::string& text) const {
  std::ofstream(path_ + "/" + file, std::ios::binary) << text;
}

void SystemRun::lines(const std::string& file, const std::vector<json>& all) const {
  std::string text;
  for (const json& line : all) text += line.dump() + "\n";
  write(file, text);
}

void SystemRun::edit(const std::string& file, const json& wanted, const json& changed) const {
  std::istringstream in(read(file));
  std::vector<json> all;
  bool found = false;
  for (std::string text; std::getline(in, text);) {
    json line = json::parse(text);
    const bool fits = !found && [&] {
      for (const auto& [name, value] : wanted.items())
        if (line.value(name, json()) != value) return false;
      return true;
    }();
    if (fits) line.merge_patch(changed);
    found = found || fits;
    all.push_back(std::move(line));
  }
  ROULETTE_ASSERT(found);
  lines(file, all);
}

chaos::judge::Verdict SystemRun::judged() const {
  const auto judged = chaos::judge::judge(path(), experiment, facts);
  ROULETTE_ASSERT(judged.ok());
  return *judged;
}

}  // namespace roulette::test
