// The time that the tool and its machine take from a run: measured, recorded within a bound, and
// added up by the judge.
#include <catch2/catch.hpp>

#include <chrono>
#include <cstdlib>
#include <fstream>
#include <string>
#include <thread>
#include <vector>

#include "chaos/engine/folder/machine_pressure.h"
#include "chaos/engine/folder/run_folder.h"
#include "chaos/judge/own_delays.h"
#include "chaos/judge/record_reader.h"
#include "tests/unit/runtime_fixture.h"

namespace roulette::chaos {
namespace {

using record::OwnDelay;

// A machine with two cores, whose files the test writes.
class ModelMachine {
 public:
  void set_runnable(int threads) const {
    std::ofstream(folder_ / "loadavg") << "0.20 0.18 0.12 " << threads << "/80 11206\n";
  }
  void set_pressure(const char* resource, std::int64_t full_us) const {
    std::ofstream(folder_ / resource)
        << "some avg10=0.00 avg60=0.00 avg300=0.00 total=" << 9 * full_us << "\n"
        << "full avg10=0.00 avg60=0.00 avg300=0.00 total=" << full_us << "\n";
  }
  std::vector<OwnDelay> next_period() {
    now_ = now_ + milliseconds(250);
    return pressure_.sample(now_);
  }

 private:
  runtime::test::TemporaryFolder folder_;
  Instant now_{};
  engine::MachinePressure pressure_{
      {folder_ / "loadavg", 2, {folder_ / "cpu", folder_ / "memory", folder_ / "io"}}, now_};
};

struct LoggedEvents final : judge::RunRecords {
  judge::Events events;
  [[nodiscard]] const judge::Events& log() const override { return events; }
};

TEST_CASE("a machine is starved if at least twice as many threads want to run as it has cores") {
  ModelMachine machine;
  CHECK(machine.next_period().empty());  // nothing can be read
  machine.set_runnable(3);
  CHECK(machine.next_period().empty());
  machine.set_runnable(20);
  const std::vector<OwnDelay> stalls = machine.next_period();
  REQUIRE(stalls.size() == 1);
  CHECK(stalls[0].cause == OwnDelay::kCpu);
  CHECK(stalls[0].from_us == 500'000);
  CHECK(stalls[0].to_us == 750'000);
  CHECK(stalls[0].lost_us == 225'000);
}

TEST_CASE(
    "the machine's run queue counts unless the run has cores of its own, and the records say so") {
  const std::string value = GENERATE("1", "0", "");
  REQUIRE(::setenv("ROULETTE_OWN_CORES", value.c_str(), 1) == 0);
  CHECK(engine::own_pressure_sources().load_average.empty() == (value == "1"));
  const runtime::test::TemporaryFolder runs;
  const auto folder = engine::RunFolder::create(runs.path().string(), "cores").value();
  folder->phase("setup");
  std::filesystem::copy_file(folder->path() + "/work/tool-0.events.ndjson",
                             folder->path() + "/events.ndjson");
  LoggedEvents records;
  judge::read_events(folder->path(), records, records.events);
  CHECK(records.events.own_cores == (value == "1"));
}

TEST_CASE("pressure is a stall if no task could work for half of the time") {
  const char* resource = GENERATE("cpu", "memory", "io");
  ModelMachine machine;
  machine.set_pressure(resource, 5'000'000);
  CHECK(machine.next_period().empty());
  machine.set_pressure(resource, 5'100'000);
  CHECK(machine.next_period().empty());
  machine.set_pressure(resource, 5'300'000);
  const std::vector<OwnDelay> stalls = machine.next_period();
  REQUIRE(stalls.size() == 1);
  CHECK(stalls[0].cause == resource);
  CHECK(stalls[0].lost_us == 200'000);
}

TEST_CASE("a stall of the run's loop reaches the judge") {
  const runtime::test::TemporaryFolder runs;
  const auto folder = engine::RunFolder::create(runs.path().string(), "stalled").value();
  const Instant from = folder->loop().now();
  std::this_thread::sleep_for(std::chrono::milliseconds(200));
  const Instant to = folder->loop().now();
  folder->phase("settle");
  std::filesystem::copy_file(folder->path() + "/work/tool-0.events.ndjson",
                             folder->path() + "/events.ndjson");
  LoggedEvents records;
  judge::read_events(folder->path(), records, records.events);
  CHECK(records.source(records.events_file).complete());
  CHECK(judge::OwnDelays(records.events).stalled_us({from.us, to.us}) == (to - from).us);
}

TEST_CASE("a log of delays stays within its bound, and keeps their sum") {
  constexpr std::int64_t kEach = 20'000;
  record::OwnDelayLog log;
  for (std::int64_t i = 0; i < kEach; ++i) {
    for (const auto cause : {OwnDelay::kLoop, OwnDelay::kCpu})
      log.add(cause, Instant{i * 1'000'000}, Instant{i * 1'000'000 + 100});
  }
  const std::vector<OwnDelay> entries = log.take();
  CHECK(entries.size() <= record::kMaxOwnDelays);
  CHECK(entries.size() > record::kMaxOwnDelays / 4);
  std::int64_t sum_us = 0;
  for (const OwnDelay& one : entries) sum_us += one.lost_us;
  CHECK(sum_us == 2 * kEach * 100);
  CHECK(log.take().empty());
}

TEST_CASE("stalls count within the span that is asked for, and once where they overlap") {
  judge::Events events;
  CHECK(judge::OwnDelays(events).stalled_us({0, judge::kForever}) == 0);
  events.stalls = {{"loop", 100, 200, 100}, {"cpu", 150, 250, 100}, {"cpu", 1000, 2000, 600}};
  const judge::OwnDelays delays(events);
  CHECK(delays.stalled_us({0, 100}) == 0);
  CHECK(delays.stalled_us({120, 140}) == 20);
  CHECK(delays.stalled_us({0, 900}) == 150);
  CHECK(delays.stalled_us({1000, 1100}) == 100);  // it may have been anywhere in its period
  CHECK(delays.stalled_us({0, judge::kForever}) == 750);
}

TEST_CASE("a hold counts only for what was held, and only as far as it is certain") {
  judge::Events events;
  events.holds = {{"message", 100, 200, 100},
                  {"message", 150, 250, 100},
                  {"blocks", 0, 50, 50},
                  {"message", 1000, 2000, 600}};
  const judge::OwnDelays delays(events);
  CHECK(delays.held_us(OwnDelay::kMessage, {0, 900}) == 150);
  CHECK(delays.held_us(OwnDelay::kBlocks, {20, 900}) == 30);
  CHECK(delays.held_us(OwnDelay::kMessage, {1000, 1100}) == 0);
  CHECK(delays.held_us(OwnDelay::kMessage, {1000, 1500}) == 100);
}

}  // namespace
}  // namespace roulette::chaos
