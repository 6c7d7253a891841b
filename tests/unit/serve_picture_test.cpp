// What the live page's server makes of records: who is up, where payments are, and within bounds.
#include <catch2/catch.hpp>

#include "chaos/view/serve/limits.h"
#include "chaos/view/serve/run_picture.h"

using namespace roulette;
using namespace roulette::chaos::view::serve;

namespace {

// Seconds since the first record.
struct Scenario {
  RunPicture picture;
  std::uint64_t op = 0;
  static std::string at(double s) {
    return "\"t_us\":" + std::to_string(static_cast<std::int64_t>(s * 1e6) + 1'000'000);
  }
  Scenario() { tool(0, R"("event":"phase","name":"setup")"); }
  void tool(double s, const std::string& rest) {
    picture.take_event("{" + at(s) + R"(,"wall_us":5,"process":"tool-0",)" + rest + "}");
  }
  void coordinator(double s, const std::string& event, const std::string& id) {
    picture.take_event("{" + at(s) + R"(,"process":"coordinator-0","event":")" + event +
                       R"(","outcome":"accepted","withdrawal_id":")" + id + "\"}");
  }
  void block(double s, int index, int height, int payments) {
    picture.take_event("{" + at(s) + R"(,"process":"ledger-0","event":"block_applied","index":)" +
                       std::to_string(index) + ",\"height\":" + std::to_string(height) +
                       ",\"payments\":" + std::to_string(payments) + "}");
  }
  void key(double s, const std::string& key) {
    picture.take_client_record("{" + at(s) + R"(,"type":"key","key":")" + key + "\"}");
  }
  // Asked for at `s`, answered at `then` with a status, or 0 for none.
  void request(double s, const std::string& key, double then, int status, const std::string& id) {
    picture.take_client_record("{" + at(s) + R"(,"type":"invoke","intent":"new","key":")" + key +
                               R"(","op":)" + std::to_string(++op) +
                               ",\"intended_us\":" + at(s).substr(7) + "}");
    picture.take_client_record("{" + at(then) + R"(,"type":")" + (status == 0 ? "no_" : "") +
                               R"(answer","op":)" + std::to_string(op) +
                               ",\"status\":" + std::to_string(status) + R"(,"id":")" + id + "\"}");
  }
  [[nodiscard]] std::vector<std::uint64_t> totals() const {
    std::vector<std::uint64_t> out;
    for (std::size_t i = 0; i < kSteps; ++i)
      out.push_back(picture.total(static_cast<PaymentStep>(i)));
    return out;
  }
};

}  // namespace

TEST_CASE("a payment is counted once at each step of its way, whoever tells of it first") {
  Scenario scenario;
  scenario.key(1, "a");
  scenario.request(1, "a", 1.05, 202, "id-a");
  CHECK(scenario.picture.unsent().payments == 1);
  scenario.coordinator(1.1, "signed_applied", "id-a");
  scenario.coordinator(1.1, "signed_applied", "id-a");
  scenario.coordinator(1.2, "broadcast_result", "id-a");
  scenario.coordinator(1.3, "broadcast_result", "id-a");  // sent again
  // The node has it before its client's answer is read.
  scenario.key(2, "b");
  scenario.coordinator(2.1, "signed_applied", "id-b");
  scenario.coordinator(2.2, "broadcast_result", "id-b");
  scenario.request(2, "b", 2.3, 202, "id-b");
  scenario.block(3, 10, 101, 2);
  CHECK(scenario.totals() == std::vector<std::uint64_t>{2, 2, 2, 2, 2, 0, 0, 0});
  CHECK(scenario.picture.unsent().payments == 0);
  CHECK(scenario.picture.unanswered().payments == 0);
}

TEST_CASE("a payment whose node did not answer is sent when the node is found to know it") {
  Scenario scenario;
  scenario.key(1, "a");
  scenario.request(1, "a", 1.1, 202, "id");
  const std::string line = "{" + Scenario::at(1.2) +
                           R"(,"process":"coordinator-0","event":"broadcast_result",)" +
                           R"("withdrawal_id":"id","outcome":)";
  scenario.picture.take_event(line + R"("node-unavailable"})");
  CHECK(scenario.picture.unsent().payments == 1);
  scenario.picture.take_event(line + R"("already-confirmed"})");
  CHECK(scenario.picture.unsent().payments == 0);
}

TEST_CASE("a client that is turned away waits, and one that is refused does not") {
  Scenario scenario;
  scenario.key(1, "a");
  scenario.request(1, "a", 1.1, 503, "");
  scenario.request(1, "a", 1.4, 0, "");
  CHECK(scenario.picture.unanswered().payments == 1);
  CHECK(scenario.picture.unanswered().oldest_us == 1'000'000);
  CHECK(scenario.picture.error_rate() == 1);
  scenario.key(2, "b");
  scenario.request(2, "b", 2.1, 422, "");
  CHECK(scenario.picture.unanswered().payments == 1);
  scenario.request(1, "a", 3, 202, "id");
  CHECK(scenario.picture.unanswered().payments == 0);
  CHECK(scenario.totals() == std::vector<std::uint64_t>{2, 1, 0, 0, 0, 1, 1, 1});
  CHECK(scenario.picture.p99_ms() == Approx(2000));  // from the first attempt's intended start
}

TEST_CASE("a block that is replaced takes its payments with it") {
  Scenario scenario;
  scenario.block(1, 10, 100, 5);
  scenario.block(1, 10, 101, 2);    // two of one entry
  scenario.block(1.1, 10, 100, 5);  // another replica's word on the same
  scenario.block(1.1, 10, 101, 2);
  CHECK(scenario.picture.total(PaymentStep::Confirmed) == 7);
  scenario.block(2, 12, 101, 1);
  CHECK(scenario.picture.total(PaymentStep::Confirmed) == 6);
  CHECK(scenario.picture.settled_below(2) == 5);
}

TEST_CASE("an outage is planned only while a fault of the schedule explains it") {
  Scenario scenario;
  const auto about = [&](double s, const std::string& event, const std::string& rest) {
    scenario.tool(s, R"("name":"signer-0","event":")" + event + "\"," + rest);
  };
  const auto planned = [&] { return scenario.picture.absences().back().planned; };
  const std::string sent = R"("fault_id":1,"moment":"sent")", why = R"("why":"SIGKILL")";
  about(1, "spawned", why);
  about(2, "up", why);
  about(3, "down", why);
  CHECK_FALSE(planned());
  SECTION("the fault follows its `down`, and the restart crashes") {
    about(3.1, "fault", sent);
    CHECK(planned());
    about(4, "exited", R"("asked":false)");
    CHECK_FALSE(planned());
  }
  SECTION("it was down long before the fault") {
    about(9, "fault", sent);
    CHECK_FALSE(planned());
  }
  SECTION("the fault comes first, and explains one outage") {
    about(4, "up", why);
    about(5, "fault", sent);
    about(5.1, "down", why);
    CHECK(planned());
    about(6, "up", why);
    about(7, "down", why);
    CHECK_FALSE(planned());
  }
}

TEST_CASE("a kill at a system call is an outage, and a lost message is not") {
  auto plan = chaos::experiment::parse_experiment(R"({
    "title": "Two faults", "description": "One of them is a kill.",
    "extensions": [{"name": "quorum-roulette", "version": 1, "system": {
    "parts": {"api": {"command": ["api"]}},
    "taps": {"rpc": {"listen": "127.0.0.1:1", "to": "127.0.0.1:2"}},
    "payment": {"request": {"url": "http://127.0.0.1:3/pay", "body": {"to": "{address}",
                                                                       "btc": "{amount_btc}"}}},
    "chain": {"rpc": "http://127.0.0.1:2", "cookie": "cookie"}},
    "workload": {"rate_per_s": 1, "duration_s": 20},
    "faults": [
      {"target": {"tap": "rpc"}, "trigger": {"point": "rpc.send.answer.before"},
       "do": "lose-answer"},
      {"target": {"part": "api"}, "trigger": {"point": "api.fsync(db).before"},
       "signal": "SIGKILL"}]}]})",
                                                  "experiment.yaml");
  INFO((plan ? "" : plan.error().message));
  REQUIRE(plan.ok());
  Scenario scenario;
  scenario.picture.take_plan(*plan);
  scenario.tool(1, R"("event":"phase","name":"undisturbed")");
  const chaos::experiment::Schedule schedule = chaos::experiment::draw_schedule(*plan);
  for (const auto& fault : schedule.instances)
    scenario.tool(2, R"("event":"fault","moment":"sent","fault_id":)" + std::to_string(fault.id) +
                         R"(,"name":")" + fault.victims.front().name + R"(","point":")" +
                         fault.point + "\"");
  CHECK(scenario.picture.injected().size() == 2);
  REQUIRE(scenario.picture.absences().size() == 1);
  CHECK(scenario.picture.absences().front().name == "api");
}

TEST_CASE("a wait belongs to the phase of its time, whichever file is read first") {
  const bool clients_first = GENERATE(false, true);
  Scenario scenario;
  scenario.tool(1, R"("event":"phase","name":"undisturbed")");
  const auto begin_faults = [&] { scenario.tool(5, R"("event":"phase","name":"disturbed")"); };
  if (!clients_first) begin_faults();
  scenario.key(3, "calm");
  scenario.request(3, "calm", 3.2, 202, "id-calm");
  scenario.key(4.9, "hit");
  scenario.request(4.9, "hit", 8.9, 202, "id-hit");
  if (clients_first) begin_faults();
  const PhaseFigures& figures = scenario.picture.figures();
  CHECK(figures.sums().baseline.quantile_ms(1) == Approx(200).epsilon(0.2));
  CHECK(figures.sums().disturbed.quantile_ms(1) == Approx(4000).epsilon(0.2));
  CHECK(figures.baseline_per_s(PaymentStep::Accepted, 9'000'000) == 1.0 / 3);
}

TEST_CASE("a death shows at its record, with its reason, until the process is up again") {
  Scenario scenario;
  scenario.tool(1, R"("event":"spawned","name":"signer-0")");
  scenario.tool(2, R"("event":"up","name":"signer-0","why":"ready")");
  scenario.tool(5, R"("event":"down","name":"signer-0","why":"SIGKILL")");
  scenario.tool(5, R"("event":"exited","name":"signer-0","asked":true)");
  const std::uint64_t version = scenario.picture.version();
  CHECK(scenario.picture.processes().at("signer-0").status == ProcessStatus::Away);
  CHECK(scenario.picture.processes().at("signer-0").why == "SIGKILL");
  scenario.tool(6, R"("event":"spawned","name":"signer-0")");
  CHECK(scenario.picture.processes().at("signer-0").status == ProcessStatus::Away);
  scenario.tool(7, R"("event":"up","name":"signer-0","why":"ready")");
  CHECK(scenario.picture.version() > version);
  const auto& absences = scenario.picture.absences();
  REQUIRE(absences.size() == 2);
  CHECK(absences[0].status == ProcessStatus::Starting);
  CHECK(absences[1].from_us == 5'000'000);
  CHECK(absences[1].to_us == 7'000'000);
  // What ends with the run is no death.
  scenario.tool(8, R"("event":"phase","name":"settle")");
  scenario.tool(9, R"("event":"down","name":"signer-0","why":"SIGTERM")");
  CHECK(scenario.picture.processes().at("signer-0").status == ProcessStatus::Ended);
}

TEST_CASE("a coordinator that waits for signers is not down, and one that was killed is") {
  Scenario scenario;
  scenario.tool(1, R"("event":"up","name":"coordinator-0")");
  scenario.tool(2, R"("event":"down","name":"coordinator-0","why":"quorum-lost")");
  CHECK(scenario.picture.processes().at("coordinator-0").status == ProcessStatus::Up);
  scenario.tool(3, R"("event":"down","name":"coordinator-0","why":"stands still at a point")");
  CHECK(scenario.picture.processes().at("coordinator-0").status == ProcessStatus::Away);
}

TEST_CASE("a night of records keeps within its bounds, and loses no payment") {
  Scenario scenario;
  constexpr int kHours = 15;
  for (int s = 0; s < kHours * 3600; s += 10) {
    const std::string name = std::to_string(s);
    scenario.key(s, name);
    scenario.request(s, name, s + 0.02, 202, "id-" + name);
    scenario.coordinator(s + 0.1, "broadcast_result", "id-" + name);
    scenario.tool(s, R"("event":"down","name":"signer-1","why":"SIGKILL")");
    scenario.tool(s + 1, R"("event":"up","name":"signer-1")");
  }
  const RunPicture& p = scenario.picture;
  CHECK(p.series().buckets().size() <= kMaxBuckets);
  CHECK(p.recent().buckets().size() <= kRecentSeconds);
  CHECK(p.absences().size() == kMaxAbsences);
  std::uint64_t sent = 0;
  for (const Bucket& bucket : p.series().buckets())
    sent += bucket.counts[static_cast<std::size_t>(PaymentStep::Sent)];
  CHECK(sent == kHours * 360);
  CHECK(p.processes().at("signer-1").absences == kHours * 360);
}

TEST_CASE("payments without an end are followed up to a bound, and the rest counted") {
  Scenario scenario;
  for (std::size_t i = 0; i < kMaxOpenPayments + 5; ++i) scenario.key(1, std::to_string(i));
  CHECK(scenario.picture.unanswered().payments == kMaxOpenPayments);
  CHECK(scenario.picture.given_up() == 5);
  CHECK(scenario.picture.total(PaymentStep::Asked) == kMaxOpenPayments + 5);
}

TEST_CASE("records that make no sense do no harm") {
  RunPicture picture;
  for (const char* line :
       {"", "{", "null", R"({"event":"up"})", R"({"t_us":-5,"event":"up","process":"tool-0"})",
        R"({"t_us":9223372036854775807,"event":"block_applied","index":1,"height":-1})",
        R"({"t_us":5,"process":"tool-0","event":"exited","name":7,"asked":"x"})",
        R"({"t_us":5,"process":"tool-0","event":"down","name":"\ud800"})"}) {
    INFO(line);
    picture.take_event(line);
    picture.take_client_record(line);
  }
  picture.take_client_record(R"({"t_us":1,"type":"answer","op":-1,"status":9999999999999})");
  CHECK(picture.series().buckets().size() <= kMaxBuckets);
}

TEST_CASE("a quantile is within a fifth of what was measured") {
  Latencies all;
  for (int i = 1; i <= 1000; ++i) all.add(i * 1000);
  CHECK(all.quantile_ms(0.5) == Approx(500).epsilon(0.2));
  CHECK(all.quantile_ms(0.99) == Approx(990).epsilon(0.2));
  CHECK(Latencies().quantile_ms(0.99) == 0);
}
