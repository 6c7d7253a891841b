// What ten times as many settled withdrawals cost: nothing but their keys.
//
// Counted, not timed: what stands in the books, and how long their snapshot is. The times are
// printed for tools/growing-books, which asks for more withdrawals (ROULETTE_BOOKS); nothing is
// asserted of them. Signatures are taken for good here: to verify them costs the same on every day.
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>

#include "ledger/core/archive.h"
#include "ledger/core/snapshot.h"
#include "tests/unit/ledger_story.h"

namespace roulette::ledger {
namespace {

constexpr std::size_t kPerBlock = 200;
constexpr std::uint32_t kCoins = 1'000;
constexpr std::uint32_t kAfter = 6;

class Anything final : public crypto::Scheme {
 public:
  [[nodiscard]] const crypto::SchemeFacts& facts() const override {
    return crypto::scheme_of(crypto::SignatureForm::Bip340).facts();
  }
  [[nodiscard]] bool verify(ByteSpan, ByteSpan, ByteSpan) const override { return true; }
};

double now_ms() {
  return std::chrono::duration<double, std::milli>(
             std::chrono::steady_clock::now().time_since_epoch())
      .count();
}
template <class Work>
double timed(Work work) {
  const double begun = now_ms();
  work();
  return now_ms() - begun;
}

std::uint64_t resident_mib() {
  std::ifstream in("/proc/self/status");
  for (std::string line; std::getline(in, line);)
    if (line.starts_with("VmRSS:")) return std::stoull(line.substr(6)) >> 10;
  return 0;
}

struct Size {
  std::size_t in_state = 0;
  std::size_t snapshot = 0;
};

class Growing {
 public:
  explicit Growing(std::optional<wire::Archive> archive) : state_(&anything_) {
    apply(test_genesis());
    if (archive) apply(*archive);
    std::vector<wire::WalletOutput> outputs;
    const Hash32 txid = hash_of("deposit");
    for (std::uint32_t i = 0; i < kCoins; ++i) outputs.push_back({{txid, 2 * i}, kCoinSat, false});
    mine({txid}, outputs);
    for (int i = 0; i < 3; ++i) mine({}, {});
  }

  void pay(std::size_t until) {
    for (; paid_ < until; ++paid_) {
      wire::Withdraw withdraw;
      withdraw.key = "key-" + std::to_string(paid_);
      withdraw.id = wire::withdrawal_id_of(withdraw.key);
      withdraw.account = "alice";
      withdraw.script = bitcoin::p2tr_script(hash_of(withdraw.key));
      withdraw.amount_sat = 20'000;
      withdraw.payload_digest =
          wire::payload_digest(withdraw.account, withdraw.script, withdraw.amount_sat);
      apply(withdraw);
      const auto view = state_.by_id(withdraw.id);
      REQUIRE((view && view->planned));
      wire::Signed done;
      done.withdrawal_id = withdraw.id;
      done.txid = view->planned->txid;
      done.signatures.assign(view->planned->prevouts.size(),
                             crypto::WalletSignature::from(Bytes(64, 7)).value());
      apply(done);
      apply(wire::Broadcast{withdraw.id, done.txid});
      mempool_.push_back(done.txid);
      if (mempool_.size() == kPerBlock) mine(std::exchange(mempool_, {}), {});
    }
  }

  // Prints a line of tools/growing-books.
  Size measure() {
    Size size;
    size.in_state = state_.all().size();
    const double digest = timed([&] { (void)state_.digest(); });
    std::optional<StateCopy> copy;
    const double pause = timed([&] { copy = state_.share(); });
    PackedSnapshot packed;
    const double beside =
        timed([&] { packed = pack_snapshot(*copy, "story", 64, state_.digest(), 512 << 10); });
    copy.reset();
    size.snapshot = packed.bytes;
    const std::uint64_t resident = resident_mib();
    const Bytes bytes = state_.encode();
    const double start = timed([&] { REQUIRE(State::decode(bytes, &anything_).ok()); });
    std::printf("%9zu %9zu %9llu %11zu %9.1f %9.2f %9.0f %9.0f %9.1f\n", paid_, size.in_state,
                static_cast<unsigned long long>(resident), size.snapshot >> 10, digest, pause,
                beside, start, longest_ms_);
    std::fflush(stdout);
    return size;
  }

 private:
  static constexpr std::int64_t kCoinSat = 1'000'000'000;

  void apply(wire::CommandBody body) {
    const wire::Command command{{}, std::move(body)};
    const double begun = now_ms();
    const Applied done = state_.apply(command);
    longest_ms_ = std::max(longest_ms_, now_ms() - begun);
    REQUIRE(done.outcome.kind == wire::OutcomeKind::Applied);
  }
  void mine(std::vector<Hash32> txids, std::vector<wire::WalletOutput> outputs) {
    const wire::ChainTip tip = state_.tip();
    apply(wire::BlockConnected{hash_of("block " + std::to_string(tip.height + 1)), tip.hash,
                               tip.height + 1, std::move(txids), std::move(outputs)});
  }

  Anything anything_;
  State state_;
  std::vector<Hash32> mempool_;
  std::size_t paid_ = 0;
  double longest_ms_ = 0;
};

std::size_t books() {
  const char* text = std::getenv("ROULETTE_BOOKS");
  // NOLINTNEXTLINE(bugprone-unchecked-string-to-number-conversion): set by hand
  const long wanted = text == nullptr ? 4'000 : std::atol(text);
  REQUIRE((wanted >= 4'000 && wanted <= 10'000'000));
  return static_cast<std::size_t>(wanted);
}

TEST_CASE("ten times the settled withdrawals leave the same books and 30 bytes each") {
  const std::size_t few = books();
  std::printf("%9s %9s %9s %11s %9s %9s %9s %9s %9s\n", "paid", "in books", "RSS MiB",
              "snapshot KiB", "digest ms", "pause ms", "beside ms", "start ms", "apply ms");
  Growing with(wire::Archive{kAfter, 256});
  with.pay(few);
  const Size before = with.measure();
  with.pay(10 * few);
  const Size after = with.measure();
  CHECK(after.in_state < before.in_state + 256);
  CHECK(after.in_state < (kAfter + 3) * kPerBlock + 256);
  const std::size_t more = 9 * few;
  // A key, its share of a page's name, and the blocks.
  CHECK(after.snapshot < before.snapshot + more * 30 + more / kPerBlock * 40 + 256 * 400);
  if (std::getenv("ROULETTE_BOOKS") == nullptr) return;
  Growing without(std::nullopt);
  without.pay(few);
  (void)without.measure();
}

}  // namespace
}  // namespace roulette::ledger
