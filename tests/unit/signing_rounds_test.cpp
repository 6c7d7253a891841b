// The requests after a fault, to each endpoint and in all, on a clock that the test turns.
#include <catch2/catch.hpp>

#include <functional>
#include <map>
#include <vector>

#include "chaos/workload/client/recovery_watch.h"
#include "chaos/workload/signing/endpoint_rounds.h"

namespace roulette::chaos::workload::signing {
namespace {

constexpr Instant kChangeAt = Instant{} + seconds(100);
constexpr Duration kRoundsLimit = seconds(5);

// Endpoints 0 and 1 have signed, and 2 is a standby.
EndpointRounds rounds_after_change() {
  EndpointRounds rounds(3, kRoundsLimit);
  rounds.note_signed(0, kChangeAt - seconds(1));
  rounds.note_signed(1, kChangeAt - seconds(1));
  rounds.note_change(kChangeAt);
  return rounds;
}

// By endpoint: when it is asked, counted from the change. Each request fails at once, or hangs.
std::map<std::size_t, std::vector<Duration>> asked_in(EndpointRounds& rounds, GroupState group,
                                                      bool hangs = false) {
  std::map<std::size_t, std::vector<Duration>> out;
  for (Duration after{}; after < seconds(60); after = after + milliseconds(50)) {
    for (const std::size_t endpoint : rounds.take_due(group, kChangeAt + after)) {
      out[endpoint].push_back(after);
      if (!hangs) rounds.note_ended(endpoint);
    }
  }
  return out;
}

// How many requests follow the last fault of a sequence, if one is sent in each such time.
int requests_watched(Duration spacing, const std::function<bool(int)>& is_signed) {
  RecoveryWatch watch(kRoundsLimit);
  watch.note_change(kChangeAt);
  watch.note_ended(kChangeAt - seconds(1), false);
  int count = 0;
  for (Instant now = kChangeAt; watch.needs_requests(now); now = now + spacing)
    watch.note_ended(now, is_signed(count++));
  return count;
}

}  // namespace

TEST_CASE("after a sequence, a signer that fails is watched for longer than its outage may last") {
  const Duration spacing = milliseconds(250);
  CHECK(requests_watched(spacing, [](int) { return true; }) == 16);
  CHECK(requests_watched(spacing, [](int number) { return number > 8; }) == 25);
  CHECK(requests_watched(spacing, [](int number) { return number % 2 == 0; }) == 53);
  CHECK(requests_watched(seconds(10), [](int) { return true; }) == 4);
}

TEST_CASE("after a sequence, a burst of retries is no sample") {
  RecoveryWatch watch(kRoundsLimit);
  watch.note_change(kChangeAt);
  for (int i = 0; i < 16; ++i) watch.note_ended(kChangeAt + milliseconds(10), true);
  CHECK(watch.needs_requests(kChangeAt + seconds(1)));
  for (int i = 0; i < 8; ++i) watch.note_ended(kChangeAt + seconds(2), true);
  CHECK_FALSE(watch.needs_requests(kChangeAt + seconds(3)));
}

TEST_CASE("below the threshold every endpoint is asked, and one that hangs only once") {
  const bool hangs = GENERATE(false, true);
  EndpointRounds rounds = rounds_after_change();
  auto asked = asked_in(rounds, GroupState::BelowThreshold, hangs);
  for (const std::size_t endpoint : {0U, 1U, 2U})
    CHECK(asked[endpoint].size() == (hangs ? 1U : 3U));
}

TEST_CASE("an endpoint that used to sign is asked until it does, or its time is over") {
  EndpointRounds rounds = rounds_after_change();
  rounds.note_signed(0, kChangeAt + milliseconds(10));
  rounds.note_signed(1, kChangeAt - milliseconds(10));  // a late answer shows nothing
  CHECK_FALSE(rounds.is_settled(GroupState::Whole));
  auto asked = asked_in(rounds, GroupState::Whole);
  REQUIRE(asked.size() == 1);
  CHECK(asked.at(1).size() == 6);
  CHECK(asked.at(1).back() > kRoundsLimit);
  CHECK(rounds.is_settled(GroupState::Whole));
  rounds.note_change(kChangeAt + seconds(60));
  rounds.note_signed(0, kChangeAt + seconds(61));
  CHECK(rounds.is_settled(GroupState::Whole));  // the other may be a standby by now
}

TEST_CASE("no endpoint is asked while the others sign without a member") {
  EndpointRounds rounds = rounds_after_change();
  CHECK(asked_in(rounds, GroupState::Other).empty());
  CHECK(rounds.is_settled(GroupState::Other));
}

}  // namespace roulette::chaos::workload::signing
