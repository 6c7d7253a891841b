// What one life does between the start and the end of its run: see matrix_cluster.h.
#include "chaos/cluster/matrix/live/matrix_cluster.h"

#include <algorithm>

#include "chaos/base/regtest/node.h"
#include "chaos/cluster/matrix/live/cell_payments.h"
#include "chaos/cluster/matrix/matrix.h"
#include "chaos/cluster/target/cluster_payments.h"
#include "chaos/cluster/target/cluster_subject.h"
#include "common/json/json.h"
#include "ledger/core/limits.h"

namespace roulette::chaos::cluster {
namespace {

constexpr Duration kDrainLimit = seconds(45);
constexpr Duration kLeastBound = seconds(2);  // of quorum-continuity
constexpr int kCellBoundFactor = 20;
constexpr std::uint64_t kCoins = 400;
constexpr std::size_t kUndisturbedPayments = 8;
constexpr std::uint32_t kBlocksPerSettling =
    kSettleDepth + 1;                      // one so that nothing hangs
constexpr Duration kAnswerLimit = milliseconds(500);   // then a client asks elsewhere
constexpr Duration kLongestPause = milliseconds(100);  // between its attempts
constexpr Duration kNextQuestion = milliseconds(20);
constexpr Duration kNextBlock = milliseconds(400);

// What the checkers need to know of a life; its faults come from the cells, none from a schedule.
experiment::Experiment matrix_experiment(const MatrixCluster::Options& options) {
  experiment::Experiment e = experiment_on(options.plan);
  e.title = "A life of the kill matrix";
  e.seed = options.seed;
  e.workload.clients = 0;
  e.workload.rate_per_s = 0;
  e.workload.undisturbed_s = 0;
  e.workload.min_amount_sat = 10'000;
  e.workload.max_amount_sat = 200'000;
  editable_plan(e).snapshot_interval =
      limits::kCheckpointInterval;  // the shortest: a life is short
  e.floor.settled = 1;
  e.path = "life";  // names the run folder
  for (const char* id :
       {"no-duplicate-payment", "no-lost-withdrawal", "no-partial-transaction",
        "idempotency-key-respected", "no-conflicting-signature", "share-has-its-record",
        "signing-policy-respected", "quorum-continuity",
        "orderly-stop-finishes", "ledger-replicas-agree", "books-balance", "chain-matches-ledger",
        "limits-respected"})
    e.require.emplace_back(id);
  if (matrix_scheme(cluster_plan(e)).nonces) e.require.emplace_back("nonce-never-reused");
  if (options.expects_refusal) e.require.emplace_back("safe-refusal");
  return e;
}

}  // namespace

MatrixCluster::MatrixCluster(const Options& options, std::function<void()> cells)
    : options_(options),
      cells_(std::move(cells)),
      experiment_(matrix_experiment(options)),
      prng_(options.seed) {}

Result<workload::UnderTest> MatrixCluster::make(engine::RunFolder& folder) {
  auto subject = ClusterSubject::create(folder, experiment_, options_.binaries, kCoins, false);
  if (!subject) return subject.error();
  s_ = &(*subject)->session();
  for (std::size_t i = 0; i < options_.first_starts; ++i)
    unstarted_.insert({Role::Signer, static_cast<std::uint16_t>(plan().signers - 1 - i)});
  s_->cluster->start_later(unstarted_);
  return workload::UnderTest{std::move(subject).value(),
                   cluster_payments(*s_, experiment_, {kAnswerLimit, kLongestPause})};
}

Status MatrixCluster::drive(const engine::StartedRun& run) {
  run_ = &run;
  watch_points(nullptr);
  watch_ = std::make_unique<SessionWatch>(s_->run_dir, plan().coordinators, plan().ledgers);
  faults().begin(s_->loop.now());
  if (Status measured = measure_undisturbed(); !measured) return measured;
  cells_();
  if (!interrupted()) drain();
  stranger_.reset();  // it works on the run's loop
  return {};
}

Status MatrixCluster::measure_undisturbed() {
  s_->folder.phase("undisturbed");
  load().begin(s_->loop.now());
  CellPayments payments(s_->loop, load(), *s_->supervisor, plan().coordinators);
  payments.feed(2, kUndisturbedPayments);
  const bool done = wait(
      [&] { return payments.made() == kUndisturbedPayments && payments.all_signed(); },
      seconds(20));
  if (!done || !settle(seconds(20)))
    return Error{ErrorKind::Preflight,
                 "the cluster did not sign and settle in time before any fault"};
  bound_ = std::max(kLeastBound, payments.slowest() * kCellBoundFactor);
  s_->folder.phase("disturbed");
  return {};
}

bool MatrixCluster::wait(const std::function<bool()>& done, Duration limit) {
  bool met = false;
  [[maybe_unused]] const bool early = s_->loop.run_until(
      [&] {
        met = done();
        return met || interrupted();
      },
      limit);
  return met && !interrupted();
}

void MatrixCluster::pause(Duration time) {
  [[maybe_unused]] const bool never = wait([] { return false; }, time);
}

Stranger* MatrixCluster::stranger() {
  if (!stranger_) {
    auto made = Stranger::create(s_->loop, *s_->cluster);
    if (made) stranger_ = std::move(made).value();
  }
  return stranger_.get();
}

Status MatrixCluster::start_process(ProcessName name) {
  unstarted_.erase(name);
  return s_->victims->bring_back(name);
}

std::vector<ProcessName> MatrixCluster::alive(Role role) const {
  std::vector<ProcessName> out;
  for (const ProcessName& name : s_->supervisor->all()) {
    if (name.role == role && s_->supervisor->pid(name)) out.push_back(name);
  }
  return out;
}

bool MatrixCluster::mine(std::uint32_t blocks) {
  if (!s_->supervisor->serving({Role::Bitcoind, 0})) return false;
  return s_->cluster->node()
      .wait("generatetoaddress",
            json::array({blocks, s_->cluster->miner_address()}), seconds(10))
      .ok();
}

bool MatrixCluster::settle(Duration limit) {
  const Instant deadline = s_->loop.now() + limit;
  struct Asked {
    bool open = false, settled = false;
    Instant next{};
  };
  const auto asked = std::make_shared<Asked>();
  std::uint32_t blocks = kBlocksPerSettling;
  while (s_->loop.now() < deadline && !interrupted()) {
    if (!mine(blocks)) pause(milliseconds(100));
    blocks = 1;
    const Instant next = s_->loop.now() + kNextBlock;
    const bool settled = wait(
        [&] {
          if (!asked->open && !asked->settled && s_->loop.now() >= asked->next) {
            asked->open = true;
            asked->next = s_->loop.now() + kNextQuestion;
            s_->cluster->ask_settled([asked](Result<bool> all) {
              asked->open = false;
              asked->settled = all.ok() && *all;
            });
          }
          return asked->settled;
        },
        next - s_->loop.now());
    if (settled) return true;
  }
  return false;
}

bool MatrixCluster::everyone_serves() const {
  const auto all = s_->supervisor->all();
  return std::all_of(all.begin(), all.end(), [&](const ProcessName& name) {
    return unstarted_.contains(name) || s_->supervisor->serving(name);
  });
}

// Nothing is struck any more: the obligations of quorum-continuity that cells cut short get their
// whole time once, in every life.
void MatrixCluster::quiet_end() {
  CellPayments payments(s_->loop, load(), *s_->supervisor, plan().coordinators);
  payments.feed(2, kUndisturbedPayments);
  if (!wait([&] { return payments.made() == kUndisturbedPayments && payments.all_signed(); },
            bound_ * 2))
    run_->problem("this cluster's last withdrawals were not signed in time");
  [[maybe_unused]] const bool fell =
      wait([&] { return !everyone_serves(); }, bound_ + milliseconds(200));
}

void MatrixCluster::drain() {
  s_->folder.phase("drain");
  faults().recover_now();
  for (const ProcessName& name : std::set(unstarted_))
    if (const Status started = start_process(name); !started)
      run_->problem(started.error().message);
  if (!wait([&] { return faults().settled() && load().drained() && everyone_serves(); },
            kDrainLimit))
    run_->problem("not every process or client recovered");
  quiet_end();
  // No block comes by itself here.
  if (!settle(kDrainLimit) && !interrupted())
    run_->problem("not every accepted withdrawal settled within the heal bound");
}

}  // namespace roulette::chaos::cluster
