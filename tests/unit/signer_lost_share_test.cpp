// A lost share by host key and recovery data: the same one comes back, and whatever does not belong
// to this signer, its key or its share epoch is refused by name.
#include <catch2/catch.hpp>

#include <functional>
#include <utility>

#include "signer/core/lost_share.h"
#include "tests/unit/crypto_fixture.h"

using namespace roulette;
using namespace roulette::signer;
using Catch::Matchers::Contains;
namespace dkg = roulette::crypto::chilldkg;

namespace {

template <class T>
T good(dkg::Outcome<T> outcome) {
  if (const auto* failure = std::get_if<dkg::Failure>(&outcome)) FAIL(failure->what);
  return std::move(std::get<T>(outcome));
}

// Three members made a key, of which two sign, or new shares of `old`.
struct Made {
  explicit Made(std::uint8_t seed, const crypto::DealtGroup* old = nullptr, std::uint32_t epoch = 1)
      : entropy(seed) {
    plan.params.t = 2;
    for (std::uint16_t i = 0; i < 3; ++i) {
      keys.push_back(crypto::draw_scalar(entropy).value());
      plan.params.host_keys.push_back(crypto::public_key(keys.back()).value());
    }
    if (old != nullptr) plan.renews = crypto::Renewed{old->group.threshold_key(), epoch};
    const std::vector<SignerId> dealers{SignerId(0), SignerId(1)};
    std::vector<dkg::Participant> members;
    std::vector<Bytes> first, second;
    std::vector<crypto::Shift> shifts;
    for (std::uint16_t i = 0; i < 3; ++i) {
      auto begun =
          good(dkg::Participant::begin(keys[i], plan.params, crypto::draw_scalar(entropy).value()));
      if (old != nullptr) {
        const auto part = crypto::part_of(old->shares[i], dealers);
        shifts.push_back(begun.participant.shift_to(part ? &*part : nullptr).value());
      }
      members.push_back(std::move(begun.participant));
      first.push_back(std::move(begun.message));
    }
    const auto coordinator = good(dkg::Coordinator::begin(first, plan.params));
    for (std::uint16_t i = 0; i < 3; ++i)
      second.push_back(good(members[i].agree(keys[i], coordinator.message, {})));
    const auto closed = good(coordinator.coordinator.finish(second));
    std::optional<crypto::Shift> shift;
    if (old != nullptr)
      shift = crypto::from_session(good(crypto::sum_of_shifts(old->group, dealers, first, shifts)),
                                   closed.finished.output);
    recovery = crypto::to_keep(closed.finished.recovery, shift);
  }

  [[nodiscard]] dkg::Recovered held(std::uint16_t member) const {
    return good(crypto::open_kept(&keys[member], recovery, plan.renews));
  }
  // Of signer-1, which served with these shares.
  [[nodiscard]] std::vector<Record> journal(std::uint32_t epoch) const {
    return {{1, {}, Provisioned{SignerId(1), "run", epoch, held(1).output.threshold_key}}};
  }

  crypto::test::SeededEntropy entropy;
  crypto::KeyPlan plan;
  std::vector<Secret<32>> keys;
  Bytes recovery;
};

Result<FoundShare> found(const Made& made, const std::vector<Record>& journal) {
  return find_share({SignerId(1), "run", made.plan}, made.keys[1], made.recovery, journal);
}

void check_share_refused(const Result<FoundShare>& result, const std::string& why) {
  REQUIRE_FALSE(result.ok());
  CHECK_THAT(result.error().message, Contains(why));
}

}  // namespace

TEST_CASE("a lost share comes back as it was, of a first key and of a renewed one") {
  const Made made(1);
  const auto share = found(made, made.journal(1));
  REQUIRE(share.ok());
  CHECK(to_hex(share->secret.span()) == to_hex(made.held(1).output.share->span()));
  CHECK(share->group->threshold_key() == made.held(0).output.threshold_key);

  crypto::test::SeededEntropy entropy(9);
  const auto old = crypto::deal(3, 2, entropy).value();
  const Made renewed(2, &old, 2);
  const auto again = found(renewed, renewed.journal(2));
  REQUIRE(again.ok());
  CHECK(again->group->threshold_key() == old.group.threshold_key());
  CHECK(to_hex(again->secret.span()) != to_hex(old.shares[1].secret().span()));
  // It was killed before its first start with them: its journal is of the epoch before.
  CHECK(found(renewed, renewed.journal(1)).ok());
}

TEST_CASE("a signer without its own journal gets no share") {
  const Made made(1), other(3);
  check_share_refused(found(made, {}), "`roulette renew RUN_DIR --lost 1`");
  auto journal = made.journal(1);
  std::get<Provisioned>(journal[0].body).signer = SignerId(2);
  check_share_refused(found(made, journal), "the journal belongs to signer-2");
  journal = made.journal(1);
  std::get<Provisioned>(journal[0].body).cluster_id = "another";
  check_share_refused(found(made, journal), "the journal belongs to signer-1 in another");
  check_share_refused(found(made, other.journal(1)), "the journal belongs to the key");
}

TEST_CASE("recovery data of a share epoch that the group has left gives no share") {
  crypto::test::SeededEntropy entropy(9);
  const auto old = crypto::deal(3, 2, entropy).value();
  const Made second(2, &old, 2), third(4, &old, 3);
  check_share_refused(found(second, second.journal(3)), "from the earlier share epoch 2");
  // A dealer gave the group other shares of this epoch.
  std::vector<Record> journal = second.journal(1);
  const Provisioned now = std::get<Provisioned>(second.journal(2)[0].body);
  journal.push_back({2, {}, Reprovisioned{now, Hash32{7}, 1, {}, 0}});
  check_share_refused(found(second, journal), "from the earlier share epoch");
  std::get<Reprovisioned>(journal[1].body).group =
      group_of(second.plan, second.held(1).output).value()->id();
  CHECK(found(second, journal).ok());

  const auto mixed = [](const Made& data, const Made& rest) {
    return find_share({SignerId(1), "run", rest.plan}, rest.keys[1], data.recovery,
                      rest.journal(2));
  };
  check_share_refused(mixed(second, third), "the host key does not belong to any member");
  const Made first(5);
  check_share_refused(mixed(first, second), "members file are from different share epochs");
  check_share_refused(mixed(second, first), "members file are from different share epochs");
}

TEST_CASE("damaged recovery data and another member's host key are named") {
  Made made(1);
  const auto journal = made.journal(1);
  check_share_refused(
      find_share({SignerId(1), "run", made.plan}, made.keys[2], made.recovery, journal),
      "the host key belongs to signer-2");
  LostShare others{SignerId(1), "run", made.plan};
  others.plan.params.t = 3;
  check_share_refused(find_share(others, made.keys[1], made.recovery, journal),
                      "lists different members than the members file");
  made.recovery[made.recovery.size() / 2] ^= 1;
  check_share_refused(found(made, journal), "is damaged");
  made.recovery.clear();
  check_share_refused(found(made, journal), "copy it from another member");
}
