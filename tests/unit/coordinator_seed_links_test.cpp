// The order in which a coordinator asks for the seed set-ups of a 3-of-5 `dkls` group.
#include <catch2/catch.hpp>

#include "common/crypto/schemes.h"
#include "coordinator/core/seed_links.h"
#include "tests/unit/crypto_fixture.h"

namespace roulette::coordinator {
namespace {

// Five signers that can serve, and have no seeds yet.
struct UnlinkedSigners {
  crypto::test::SeededEntropy entropy{1};
  crypto::SigningGroupPtr group = crypto::scheme_by_name("dkls")->deal(5, 3, entropy).value().group;
  SignerPool pool{*group, 0, Cadence{}};
  SeedLinks links{*group, pool};
  Effects effects;
  Step step{Instant{}, effects};

  UnlinkedSigners() {
    wire::SignerStatus status;
    status.group = group->id();
    for (std::uint16_t i = 0; i < 5; ++i) {
      pool.connected(step, SignerId(i), ConnectionId(i));
      (void)pool.status(step, SignerId(i), status);
      pool.check_journal(step, SignerId(i), {});
      pool.journal(step, SignerId(i), {0, 0, wire::JournalStanding::Holds});
    }
  }
  void link(std::initializer_list<int> ids) {
    std::vector<wire::SeedId> seeds;
    for (const SignerId id : crypto::test::ids_of(ids)) seeds.push_back({id, {}});
    for (const wire::SeedId& of : seeds) {
      std::vector<wire::SeedId> others = seeds;
      std::erase(others, of);
      links.reported(of.peer, others);
    }
  }
  // The pairs that it asks for when these signers send their status.
  std::string asked_after(std::initializer_list<int> ids) {
    effects.clear();
    for (const SignerId id : crypto::test::ids_of(ids)) links.request_setups(step, id);
    std::set<std::string> pairs;
    for (const Effect& effect : effects) {
      const Send& send = std::get<Send>(effect);
      pairs.insert(std::to_string(send.connection.value()) +
                   std::to_string(std::get<wire::SetupRequest>(send.message).peer.value()));
    }
    std::string out;
    for (const std::string& pair : pairs) out += (out.empty() ? "" : " ") + pair;
    return out;
  }
};

}  // namespace

TEST_CASE("one dkls quorum is linked first, and then at once all other pairs") {
  UnlinkedSigners five;
  CHECK(five.asked_after({0, 1, 2, 3, 4}) == "01 02 12");
  five.link({0, 1, 2});
  CHECK(five.asked_after({2}) == "03 04 13 14 23 24 34");
}

TEST_CASE("the dkls quorum that is linked first keeps the links that exist") {
  UnlinkedSigners five;
  five.link({3, 4});
  CHECK(five.asked_after({0, 1, 2, 3, 4}) == "03 04");
}

TEST_CASE("a dkls signer that completes no set-up delays the other pairs only briefly") {
  UnlinkedSigners five;
  CHECK(five.asked_after({4}) == "01 02 12");
  five.step.now = five.step.now + limits::kQuorumHeadStart;
  CHECK(five.asked_after({4}) == "04 14 24 34");
}

}  // namespace roulette::coordinator
