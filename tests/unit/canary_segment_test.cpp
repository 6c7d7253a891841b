// What a canary makes of a segment that was stopped.
#include <filesystem>
#include <string>

#include <catch2/catch.hpp>

#include "chaos/evidence/canary/segment_records.h"
#include "chaos/record/undelivered_request.h"
#include "tests/unit/system_run.h"

TEST_CASE("the operator's stop of a segment excuses only the doubts that it can cause") {
  using roulette::chaos::record::Stopper;
  roulette::test::SystemRun stopped;
  const roulette::test::SystemRun holder;
  stopped.facts.interrupted = true;
  stopped.facts.interruption = "any words";
  stopped.facts.stopped_by = Stopper::Signal;
  const auto remaining_doubt = [&] {
    stopped.close();
    const std::filesystem::path segment = holder.path() + "/segment";
    std::filesystem::create_directory(segment);
    std::filesystem::copy(stopped.path(), segment / "run",
                          std::filesystem::copy_options::recursive);
    const roulette::chaos::evidence::canary::SegmentRecords records(segment);
    return records.doubt_besides_stop().value();
  };
  SECTION("a problem that followed it") {
    stopped.facts.problems = stopped.facts.problems_after_stop = {"a part did not stop"};
    CHECK(remaining_doubt().empty());
  }
  SECTION("an earlier problem") {
    stopped.facts.problems = {"the node forgot blocks"};
    CHECK(remaining_doubt() == "run-problem");
  }
  SECTION("a delayed request that never arrived") {
    stopped.facts.problems = {std::string("tap db: ") + roulette::chaos::record::kUndeliveredCode};
    CHECK(remaining_doubt() == "run-problem");
  }
  SECTION("a stop rule came first") {
    stopped.facts.stopped_by = Stopper::Rule;
    CHECK(remaining_doubt() == "interrupted");
  }
}
