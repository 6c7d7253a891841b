// The pace of heartbeats, on a clock that the test turns.
#include <catch2/catch.hpp>

#include <algorithm>
#include <vector>

#include "chaos/workload/signing/heartbeat_pace.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr Instant kFaultAt = Instant{} + seconds(100);
constexpr Duration kPaceTick = milliseconds(50);

HeartbeatPace pace_after(std::uint64_t requests, Duration each, Duration outage_limit) {
  HeartbeatPace pace(outage_limit);
  pace.note_signature_time(each);
  pace.note_requests(requests, kFaultAt - milliseconds(10));
  return pace;
}

// When each is sent, counted from the fault.
std::vector<Duration> heartbeats_within(HeartbeatPace& pace, const SignerSituation& signer,
                                        Duration length) {
  std::vector<Duration> sent;
  for (Duration after{}; after < length; after = after + kPaceTick) {
    if (!pace.is_due(signer, kFaultAt + after)) continue;
    pace.note_heartbeat(kFaultAt + after);
    sent.push_back(after);
  }
  return sent;
}

constexpr SignerSituation kSilentSinceFault{kFaultAt, kFaultAt, true, true};

}  // namespace

TEST_CASE("a signer that is merely slow gets no heartbeat") {
  HeartbeatPace pace = pace_after(19, seconds(2), seconds(30));
  CHECK(heartbeats_within(pace, {kFaultAt, {}, false, true}, seconds(7)).empty());
}

TEST_CASE("after a large load, heartbeats measure an outage to a quarter of a second") {
  HeartbeatPace pace = pace_after(1000, milliseconds(5), seconds(5));
  const std::vector<Duration> sent = heartbeats_within(pace, kSilentSinceFault, seconds(10));
  REQUIRE(sent.size() == 39);
  for (std::size_t i = 1; i < sent.size(); ++i) CHECK(sent[i] - sent[i - 1] == kHeartbeat);
}

TEST_CASE("after a small load, a long outage adds few heartbeats") {
  HeartbeatPace pace = pace_after(5, milliseconds(5), seconds(60));
  const std::vector<Duration> sent = heartbeats_within(pace, kSilentSinceFault, seconds(90));
  CHECK(sent.size() <= 25);
  // A signer that is back just within its objective is seen to be.
  CHECK(std::ranges::any_of(
      sent, [](Duration after) { return after >= milliseconds(59'500) && after <= seconds(60); }));
}

TEST_CASE("even a slow signer gets one heartbeat soon after a fault, and no second one") {
  HeartbeatPace pace = pace_after(1, seconds(3), seconds(30));
  CHECK(heartbeats_within(pace, kSilentSinceFault, seconds(6)) == std::vector{kHeartbeat});
}

TEST_CASE("a heartbeat that never reached the signer does not slow the next ones") {
  HeartbeatPace pace = pace_after(1, milliseconds(5), seconds(60));
  for (Instant now = kFaultAt + kHeartbeat; now < kFaultAt + seconds(10); now = now + kHeartbeat) {
    REQUIRE(pace.is_due(kSilentSinceFault, now));
    pace.note_heartbeat(now);
    pace.note_not_sent();
  }
}

}  // namespace roulette::chaos::workload::signing
