// A coordinator without work speaks rarely, and nobody takes that for its end or a signer's.
#include <catch2/catch.hpp>

#include "common/base/rest.h"
#include "coordinator/core/limits.h"
#include "tests/unit/coordinator_world.h"

using namespace roulette;
using namespace roulette::test;
namespace co = roulette::coordinator;

namespace {

constexpr std::int64_t kBeatMs = limits::kRestingBeat.us / 1000;

template <class Message>
std::vector<Message> sent_within(World& w, std::int64_t ms) {
  const std::size_t from = w.seat(0).effects.size();
  w.advance(ms);
  std::vector<Message> sent;
  for (std::size_t i = from; i < w.seat(0).effects.size(); ++i) {
    const auto* send = std::get_if<co::Send>(&w.seat(0).effects[i]);
    if (const auto* message = send ? std::get_if<Message>(&send->message) : nullptr)
      sent.push_back(*message);
  }
  return sent;
}

// And until just behind a beat.
void rest_on(World& w, std::int64_t ms) {
  w.advance(ms);
  w.advance((next_multiple(w.now(), limits::kRestingBeat) - w.now()).us / 1000 + 1);
}

void come_to_rest(World& w) {
  w.start_all();
  rest_on(w, limits::kRestAfter.us / 1000 * 20);
}

void silence_signers(World& w, Manners manners) {
  for (std::uint16_t i = 0; i < 5; ++i) w.signer(i).manners = manners;
}

}  // namespace

TEST_CASE("at rest a coordinator beats and pings five times a second, at work as often as ever") {
  World w(2);
  come_to_rest(w);
  const auto beats = sent_within<wire::CoordinatorHeartbeat>(w, 1000);
  REQUIRE(beats.size() == 5);
  CHECK(beats[0].resting);
  CHECK(sent_within<wire::SignerPing>(w, 1000).size() == 5 * 5);

  silence_signers(w, Manners::Silent);
  w.create(0, "k1");
  const auto at_work = sent_within<wire::CoordinatorHeartbeat>(w, 1000);
  REQUIRE(at_work.size() == 20);
  CHECK_FALSE(at_work[0].resting);
  CHECK(sent_within<wire::SignerPing>(w, 1000).size() == 5 * 10);
}

TEST_CASE("an owner that stands still just behind a long rest is noticed as soon as any") {
  World w(2);
  come_to_rest(w);
  for (int late = GENERATE(0, 50); late > 0; --late) {  // awakenings, as on a shared machine
    w.pause_coordinator(0);
    w.pause_coordinator(1);
    w.advance(kBeatMs + 60);
    w.resume_coordinator(1);
    w.resume_coordinator(0);
    rest_on(w, 1000);
  }
  silence_signers(w, Manners::Silent);
  w.create(0, "k1");
  w.pause_coordinator(0);
  w.advance(limits::kPeerSilent.us / 1000 - 1);
  CHECK(w.facts<co::TookOver>(1).empty());
  w.advance(limits::kChainPoll.us / 1000 + 2);
  CHECK(w.facts<co::TookOver>(1).size() == 1);
}

TEST_CASE("an owner that said it rests may be silent for so much longer") {
  World w(2);
  come_to_rest(w);
  w.pause_coordinator(0);
  w.add_view(w.planned_view("k1", "alice", CoordinatorId(0)));
  w.advance((limits::kPeerSilent + longer_at_rest(limits::kHeartbeat)).us / 1000 - 2);
  CHECK(w.facts<co::TookOver>(1).empty());
  w.advance(limits::kChainPoll.us / 1000 + 3);
  CHECK(w.facts<co::TookOver>(1).size() == 1);
}

TEST_CASE("signers that stand still at rest have the usual time for a ping, then they are lost") {
  World w;
  come_to_rest(w);
  silence_signers(w, Manners::Paused);
  w.advance(kBeatMs + (limits::kSignerSilent - limits::kSignerPing).us / 1000 - 2);
  CHECK(w.readiness(0) == "");
  w.advance(3);
  CHECK(w.readiness(0) == "quorum-lost");
}
