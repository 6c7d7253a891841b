// The rows of steps.h, timed in short batches that take turns.
//
// Invariant: what a row times is the step alone. A share needs a nonce of its own each time, so
// those rows make a batch of nonces first and take the thread's CPU clock around the batch.
#include "chaos/cluster/bench/steps.h"

#include <algorithm>
#include <ctime>
#include <functional>
#include <map>
#include <memory>
#include <tuple>

#include "chaos/base/stats/quantile.h"
#include "chaos/cluster/bench/module_peer.h"
#include "chaos/experiment/prng.h"
#include "common/base/assert.h"
#include "common/crypto/hash.h"
#include "common/crypto/schemes.h"

namespace roulette::chaos::cluster::bench {
namespace {

using crypto::SelfCheck;

constexpr int kBatch = 9;   // steps; the first one warms the caches and is not timed
constexpr int kTurns = 15;  // batches of each row in one repetition
// A batch of so many signers takes many times as long, and gets fewer turns.
constexpr std::uint16_t kManySigners = 32;
constexpr int kTurnsOfManySigners = 4;

class BenchEntropy final : public EntropySource {
 public:
  explicit BenchEntropy(std::uint64_t seed) : prng_(seed) {}
  void fill(std::span<std::uint8_t> out) override {
    for (std::uint8_t& byte : out) byte = static_cast<std::uint8_t>(prng_.next());
  }

 private:
  experiment::Prng prng_;
};

double thread_cpu_seconds() {
  timespec now{};
  ROULETTE_ASSERT(clock_gettime(CLOCK_THREAD_CPUTIME_ID, &now) == 0);
  return static_cast<double>(now.tv_sec) + static_cast<double>(now.tv_nsec) * 1e-9;
}

// Microseconds for one step.
double time_batch(const std::function<void(int)>& step) {
  step(0);
  const double before = thread_cpu_seconds();
  for (int i = 1; i < kBatch; ++i) step(i);
  return (thread_cpu_seconds() - before) / (kBatch - 1) * 1e6;
}

// One scheme's group with the first t signers at work.
class Signers {
 public:
  Signers(const crypto::SchemeKind& kind, std::uint16_t n, std::uint16_t t)
      : entropy_(std::uint64_t{n} << 16 | t), message_(crypto::sha256(as_bytes("a sighash"))) {
    auto dealt = kind.deal(n, t, entropy_);
    ROULETTE_ASSERT(dealt.ok());
    group_ = dealt->group;
    std::vector<SignerId> ids;
    for (std::uint16_t i = 0; i < t; ++i) {
      ids.emplace_back(i);
      auto share = kind.share(SignerId(i), std::move(dealt->secrets[i]));
      ROULETTE_ASSERT(share.ok());
      shares_.push_back(std::move(share).value());
      nonces_.push_back(fresh(i).public_nonce());
    }
    auto set = group_->signer_set(ids);
    ROULETTE_ASSERT(set.ok());
    set_ = std::move(set).value();
    made_ = round();
  }

  crypto::SecretNonce fresh(std::size_t signer) {
    auto nonce = shares_[signer]->make_nonce(entropy_, *group_, as_bytes("a pool"));
    ROULETTE_ASSERT(nonce.ok());
    return std::move(nonce).value();
  }
  // Of signer 0's nonce `own` and what the others published before.
  crypto::SigningSessionPtr open(ByteSpan own) {
    std::vector<ByteSpan> nonces(nonces_.begin(), nonces_.end());
    nonces[0] = own;
    auto opened = set_->open(nonces, message_);
    ROULETTE_ASSERT(opened.ok());
    return std::get<crypto::SigningSessionPtr>(std::move(opened).value());
  }
  Bytes sign(crypto::SecretNonce&& nonce, const crypto::SigningSession& session, SelfCheck check) {
    auto share = shares_[0]->sign(std::move(nonce), session, check);
    ROULETTE_ASSERT(share.ok());
    return std::move(share).value();
  }
  // A complete session with all its shares.
  struct Round {
    crypto::SigningSessionPtr session;
    std::vector<Bytes> shares;
  };
  Round round() {
    std::vector<crypto::SecretNonce> secrets;
    std::vector<Bytes> publics;
    for (std::size_t i = 0; i < shares_.size(); ++i) {
      secrets.push_back(fresh(i));
      publics.push_back(secrets.back().public_nonce());
    }
    auto opened = set_->open(std::vector<ByteSpan>(publics.begin(), publics.end()), message_);
    ROULETTE_ASSERT(opened.ok());
    Round out{std::get<crypto::SigningSessionPtr>(std::move(opened).value()), {}};
    for (std::size_t i = 0; i < shares_.size(); ++i) {
      auto share = shares_[i]->sign(std::move(secrets[i]), *out.session, SelfCheck::Off);
      ROULETTE_ASSERT(share.ok());
      out.shares.push_back(std::move(share).value());
    }
    return out;
  }

  double time_nonce() {
    return time_batch([&](int) { (void)fresh(0); });
  }
  double time_session() {
    return time_batch([&](int) { (void)open(nonces_[0]); });
  }
  double time_share(SelfCheck check) {
    std::vector<crypto::SecretNonce> secrets(kBatch);
    std::vector<crypto::SigningSessionPtr> sessions(kBatch);
    for (int i = 0; i < kBatch; ++i) {
      secrets[i] = fresh(0);
      sessions[i] = open(secrets[i].public_nonce());
    }
    return time_batch([&](int i) { (void)sign(std::move(secrets[i]), *sessions[i], check); });
  }
  double time_session_and_share() {
    std::vector<crypto::SecretNonce> secrets(kBatch);
    std::vector<Bytes> publics(kBatch);
    for (int i = 0; i < kBatch; ++i) {
      secrets[i] = fresh(0);
      publics[i] = secrets[i].public_nonce();
    }
    return time_batch(
        [&](int i) { (void)sign(std::move(secrets[i]), *open(publics[i]), SelfCheck::Off); });
  }
  double time_share_check() {
    return time_batch(
        [&](int) { ROULETTE_ASSERT(made_.session->verify_share(SignerId(0), made_.shares[0])); });
  }
  double time_aggregate() {
    const std::vector<ByteSpan> shares(made_.shares.begin(), made_.shares.end());
    return time_batch([&](int) {
      auto signature = made_.session->aggregate(shares);
      ROULETTE_ASSERT(signature.ok() && std::holds_alternative<Bytes>(*signature));
    });
  }

 private:
  BenchEntropy entropy_;
  Hash32 message_;
  crypto::SigningGroupPtr group_;
  std::vector<crypto::KeySharePtr> shares_;
  std::vector<Bytes> nonces_;
  crypto::SignerSetPtr set_;
  Round made_;
};

// One number of the table, by its place in it.
struct Row {
  std::string subject;
  std::uint16_t t, n;
  std::string step;
  std::function<double()> batch_us;
  std::vector<double> us = {};  // of each repetition
};

// Rows that are compared run right after each other, so that a slow spell meets them all.
void measure_repetition(std::vector<Row>& rows) {
  std::vector<Row*> order;
  for (Row& row : rows) order.push_back(&row);
  std::ranges::stable_sort(order, {}, [](const Row* row) { return std::tie(row->t, row->step); });
  std::map<const Row*, std::vector<double>> batches;
  for (int turn = 0; turn < kTurns; ++turn) {
    for (const Row* row : order) {
      if (row->t < kManySigners || turn < kTurnsOfManySigners)
        batches[row].push_back(row->batch_us());
    }
    std::ranges::reverse(order);
  }
  for (Row& row : rows) row.us.push_back(stats::median(batches[&row]));
}

// Every (subject, t): the peers of one size stand beside each other.
void add_scheme(std::vector<Row>& rows, const crypto::SchemeKind& kind, std::uint16_t t,
                std::uint16_t n) {
  const bool all_sign = kind.facts().form == crypto::SignerForm::AllSigners;
  const std::uint16_t members = all_sign ? t : n;
  const auto signers = std::make_shared<Signers>(kind, members, t);
  const auto row = [&](const char* step, std::function<double()> batch_us) {
    rows.push_back({std::string(kind.facts().name), t, members, step, std::move(batch_us)});
  };
  row("nonce", [=] { return signers->time_nonce(); });
  row("session", [=] { return signers->time_session(); });
  row("share", [=] { return signers->time_share(SelfCheck::Off); });
  row("checked share", [=] { return signers->time_share(SelfCheck::On); });
  row("session+share", [=] { return signers->time_session_and_share(); });
  row("share check", [=] { return signers->time_share_check(); });
  row("aggregate", [=] { return signers->time_aggregate(); });
}

void add_module(std::vector<Row>& rows, std::uint16_t t) {
  const auto peer = std::make_shared<ModulePeer>(t);
  const auto row = [&](const char* step, std::function<double()> batch_us) {
    rows.push_back({"libsecp256k1 musig", t, t, step, std::move(batch_us)});
  };
  const auto each = [&](const char* step, void (ModulePeer::*work)()) {
    row(step, [=] { return time_batch([&](int) { ((*peer).*work)(); }); });
  };
  each("nonce", &ModulePeer::nonce);
  each("session", &ModulePeer::session);
  each("share check", &ModulePeer::share_check);
  each("aggregate", &ModulePeer::aggregate);
  row("share", [=] {
    peer->prepare(kBatch);
    return time_batch([&](int i) { peer->share(i); });
  });
  row("session+share", [=] {
    peer->prepare(kBatch);
    return time_batch([&](int i) {
      peer->session();
      peer->share(i);
    });
  });
}

void add_operations(std::vector<Row>& rows) {
  const auto operations = std::make_shared<CurveOperations>();
  const auto row = [&](const char* subject, const char* step, void (CurveOperations::*work)()) {
    rows.push_back(
        {subject, 1, 1, step, [=] { return time_batch([&](int) { ((*operations).*work)(); }); }});
  };
  row("libsecp256k1 schnorrsig", "sign", &CurveOperations::sign);
  row("libsecp256k1 schnorrsig", "verify", &CurveOperations::verify);
  row("operation", "parse", &CurveOperations::parse);
  row("operation", "multiply G", &CurveOperations::multiply_generator);
  row("operation", "multiply", &CurveOperations::multiply);
  row("operation", "add 2", &CurveOperations::add);
  row("operation", "add 16", &CurveOperations::add_many);
}

// The curve operations of BIP 445's steps that no implementation on this library's public API can
// leave out; hashes and numbers modulo the order are not counted. A session parses 2t points, adds
// each half up, multiplies the second sum by b and adds; a check multiplies the signer's second
// nonce by b and its key by e * lambda (the multiple of G comes along) and adds.
double floor_of(const std::string& step, std::uint16_t t,
                const std::map<std::string, double>& cost) {
  const double multiply = cost.at("multiply"), add = cost.at("add 2");
  const double one_more = (cost.at("add 16") - add) / 14;  // point in the same sum
  if (step == "nonce") return 2 * cost.at("multiply G");
  if (step == "session" || step == "session+share")
    return 2 * t * cost.at("parse") + 2 * (add + (t - 2) * one_more) + multiply + add;
  if (step == "share check" || step == "checked share") return 2 * multiply + add;
  if (step == "aggregate") return cost.at("verify");
  return 0;  // numbers modulo the order alone
}

void fill_floors(StepsReport& report) {
  std::map<std::string, double> cost;
  for (const StepRow& row : report.operations) cost[row.step] = row.median_us();
  for (StepRow& row : report.rows) {
    if (row.subject != "frost") continue;
    const double floor = floor_of(row.step, row.t, cost);
    if (floor > 0) row.floor_us = floor;
  }
}

void fill_ratios(StepsReport& report) {
  for (const StepRow& row : report.rows) {
    if (row.subject != "frost") continue;
    for (const StepRow& peer : report.rows) {
      if (peer.subject != "libsecp256k1 musig" || peer.t != row.t || peer.step != row.step)
        continue;
      std::vector<double> ratios;
      for (std::size_t i = 0; i < row.us.size(); ++i) ratios.push_back(row.us[i] / peer.us[i]);
      report.ratios.push_back({row.step, row.t, stats::median(ratios),
                               stats::quantile_estimate(stats::each_alone(ratios), 0.5)});
    }
  }
}

}  // namespace

double StepRow::median_us() const {
  return stats::median(us);
}

Result<StepsReport> measure_steps(const StepsOptions& options) {
  std::vector<Row> rows;
  add_operations(rows);
  for (const auto& [t, n] : options.shapes) {
    for (const crypto::SchemeKind& kind : crypto::all_schemes()) {
      if (kind.facts().nonce_size > 0) add_scheme(rows, kind, t, n);
    }
    add_module(rows, t);
  }
  for (unsigned i = 0; i < options.repetitions; ++i) measure_repetition(rows);
  StepsReport report;
  for (const Row& row : rows) {
    if (stats::quantile(row.us, 0) <= 0)
      return Error{ErrorKind::Preflight, "this machine's CPU clock is too coarse to time '" +
                                             row.step + "'; run `bench steps` on another one"};
    auto& into = row.t == 1 ? report.operations : report.rows;
    into.push_back({row.subject, row.t, row.n, row.step, row.us, {}});
  }
  fill_floors(report);
  fill_ratios(report);
  return report;
}

}  // namespace roulette::chaos::cluster::bench
