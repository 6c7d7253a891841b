// See system_payments.h.
#include "chaos/workload/payments/system_payments.h"

#include <algorithm>
#include <filesystem>
#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "chaos/base/process/command_check.h"
#include "chaos/base/text/masks.h"
#include "chaos/base/text/quoted_output.h"
#include "chaos/fault/fault_kind.h"
#include "chaos/record/system_files.h"
#include "chaos/targets/system/system_subject.h"
#include "chaos/workload/payments/answer_hold.h"
#include "chaos/workload/payments/bitcoin_node.h"
#include "chaos/workload/payments/block_hold.h"
#include "chaos/workload/payments/broadcast_log.h"
#include "chaos/workload/payments/chain_fault_queue.h"
#include "chaos/workload/payments/customers/overdraw.h"
#include "chaos/workload/payments/driver/driver_node.h"
#include "chaos/workload/payments/driver/listed_orders.h"
#include "chaos/workload/payments/funding.h"
#include "chaos/workload/payments/judge/payment_clock.h"
#include "chaos/workload/payments/mined_chain.h"
#include "chaos/workload/payments/node_facts.h"
#include "chaos/workload/payments/open_orders.h"
#include "chaos/workload/payments/order_outcomes.h"
#include "chaos/workload/payments/orphaned_payments.h"
#include "chaos/workload/payments/recorder.h"
#include "chaos/workload/payments/series_coins.h"
#include "chaos/workload/payments/series_nonces.h"
#include "chaos/workload/payments/series_orders.h"
#include "chaos/workload/payments/service_payer.h"
#include "chaos/workload/payments/wallet_addresses.h"
#include "chaos/workload/payments/which_node.h"
#include "common/bitcoin/transaction.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr Duration kStatesLimit = seconds(60);
constexpr Duration kChainLimit = seconds(60);
constexpr Duration kOrderLook = milliseconds(100);
constexpr Duration kSequenceLook = milliseconds(30);  // at the node; each cell waits for that
constexpr Duration kIdleLook = milliseconds(400);  // the same, when nothing has happened for long
constexpr Duration kAskAgain = seconds(1);         // about orders that are still open
constexpr Duration kLongestPause = milliseconds(250);  // the resolution of a measured outage
constexpr Duration kSeenLimit = seconds(8);            // for the node to report what it holds
constexpr Duration kTransactionLimit = milliseconds(1500);
// After the last hold of a sequence: so many orders, or as many as are sent in this time.
constexpr std::size_t kOrdersAfterSequence = 8;
constexpr Duration kLoadAfterSequence = seconds(20);
constexpr std::uint64_t kFirstLaterOrder = std::uint64_t{1} << 42;  // apart from other numbers
constexpr std::uint32_t kOrdersOfProbe = 4;  // for each victim, in the hold of an earlier fault

class SystemPayments final : public Workload,
                             public targets::FaultObserver,
                             public ChainControl,
                             public OverdraftControl {
 public:
  // The user's service remembers whom it has paid, so each run of a file has a seed of its own.
  SystemPayments(runtime::EventLoop& loop, targets::SystemSubject& system,
                 const experiment::Experiment& experiment, const std::string& run_dir,
                 std::unique_ptr<Recorder> recorder)
      : loop_(loop),
        system_(system),
        experiment_(experiment),
        seed_(experiment.seed ^ std::hash<std::string>()(run_dir)),
        run_dir_(run_dir),
        recorder_(std::move(recorder)) {}

  // ---- Workload
  Status join_series(const std::string& folder) override;
  Status start(const targets::Say& say) override;
  Status first_operation(ExtraOperations& extra, const targets::Say& say,
                         const std::function<bool()>& cancelled) override;
  void watch_stalls(const std::function<Duration()>& stalled) override {
    orders_->watch_stalls(stalled);
  }
  void begin() override {
    experiment_.sequence ? chain_->mine_steadily(kSequenceLook, kIdleLook)
                         : chain_->mine_steadily(kOrderLook, kOrderLook);
    gate_.arm(loop_.now() + kOrderLook);
  }
  Generator& generator() override { return customers_ ? *customers_ : *generator_; }
  Client& client() override { return *payer_; }
  fault::WorkloadControl* fault_control() override { return this; }
  std::uint64_t seed() const override { return seed_; }
  Duration longest_retry() const override { return kLongestPause; }
  bool admit() override;
  Duration suspended_since(Instant since) const override { return hold_->held_since(since); }
  std::vector<record::OwnDelay> take_holds() override {
    return chain_ ? chain_->take_holds() : std::vector<record::OwnDelay>{};
  }
  std::optional<std::string> hopeless(bool rejecting) override {
    if (payer_->service().broken()) return payer_->service().problem();
    if (std::string failure = chain_->failure(); !failure.empty()) return failure;
    if (!has_funds() && !load_ended_)
      return "the customers have spent their funds: give them more, or lower the amounts";
    return orders_->hopeless(rejecting);
  }
  std::vector<std::string> waiting(Instant requested_by) const override;
  bool is_carried_out(const std::string& key) const override {
    const auto order = std::ranges::find(payer_->asked(), key, &Order::id);
    return order != payer_->asked().end() && chain_->offered(order->address) > 0;
  }
  Outcomes outcomes() override;
  Duration success_limit() const override { return orders_->success_limit(); }
  void expect_fault(bool is_probe) override { is_probing_ = is_probe; }
  bool admit_extra() override;
  bool is_saturated() const override { return experiment_.sequence && outcomes_->is_saturated(); }
  bool needs_more_load() override;
  bool has_taken_effect(const std::string& key) const override {
    const auto order = std::ranges::find(payer_->asked(), key, &Order::id);
    return order != payer_->asked().end() && is_in_block(*order);
  }
  void skip_late_watch() override { orders_->skip_late_watch(); }
  WorkloadLabels labels() const override { return kPaymentLabels; }
  void ask_complete(std::function<void(Result<bool>)> done) override;
  Duration completion_limit() const override {
    return orders_->longest_wait() + targets::kPartEndLimit +
           seconds(customers_ ? plan_.payment.customers->settles_within_s + 1 : 0);
  }
  Status last_questions(const targets::Say& say) override;
  Status export_records(const targets::Say& say) override;

  // ---- its own kinds of fault
  void inject(const ChainFault& fault, fault::Injection& run) override {
    chain_faults_->inject(fault, run);
  }
  Overdrafts* overdrafts() override { return overdrafts_ ? &*overdrafts_ : nullptr; }

  // ---- FaultObserver
  bool is_witness_address(const std::string& address) const override {
    return is_place_of(plan_.chain, address);
  }
  bool is_witness(const targets::Part& part) const override;
  std::string why_no_faults() const override { return "no payment reached this chain"; }
  std::map<std::string, std::string> environment() const override {
    return {{"chain", masked_url(plan_.chain.rpc)}};
  }
  void before_fault() override;
  void before_witness_ends(const std::string& part) override;
  void after_signal() override { chain_->mine_on(); }
  void recovered() override;
  void record(const record::TapMessage& message) override;
  void delivered(const record::TapMessage& message) override { delivered_.insert(message.txid); }
  std::function<void()> prepare_hold(const record::TapMessage& message) override;
  void while_held(const record::TapMessage& message, const std::function<void()>& handle) override;
  std::string why_no_fault_at(const record::TapMessage& message) override;
  std::string why_no_rejection_of(const record::TapMessage& broadcast) override;

 private:
  bool is_in_block(const Order& order) const { return chain_->arrived(order.address) > 0; }
  bool pays_order(const std::vector<Bytes>& scripts) const;
  Status open_regtest(const targets::Say& say, Duration limit);
  Status open_by_driver(const targets::Say& say, Duration limit);
  void keep_chain(std::unique_ptr<ChainNode> node, const std::string& network,
                  const targets::Say& say);
  bool lacks_addresses() const { return driver_ != nullptr && !driver_->has_addresses(); }
  bool has_funds() const { return !customers_ || customers_->has_funds(); }
  Status open_customers();
  Status close_customers();
  void continue_series();
  void note_new_order(const Order& order);
  void look_for_signatures();
  void mark_signatures(const RecordedChain& chain);
  void watch_orders();
  void stop_mining();
  void look_for_payment();
  std::vector<Order> orders_to_follow() const;
  void follow_recent_orders();
  void send_later_order();
  bool ask_open(const std::vector<Order>& open);
  void report_declined(const std::vector<Order>& orders);
  NodeFacts node_facts(const RecordedChain& chain, const targets::Say& say);
  Status leave_series(const RecordedChain& chain, NodeFacts& facts);

  runtime::EventLoop& loop_;
  targets::SystemSubject& system_;
  const experiment::Experiment experiment_;
  const PayoutPlan& plan_ = payout_plan(*experiment_.system);
  const std::uint64_t seed_;
  const std::string run_dir_;
  const std::function<void()> renew_taps_ = [this] { system_.renew_taps(); };
  std::unique_ptr<Recorder> recorder_;
  std::optional<SeriesOrders> series_;
  std::string series_folder_;
  Status series_status_;  // its first error; the export returns it, so that no stop excuses it
  std::unique_ptr<MinedChain> chain_;  // these seven exist once it has started
  std::unique_ptr<ServicePayer> payer_;
  std::unique_ptr<Generator> generator_;
  std::optional<BlockHold> hold_;
  std::optional<OpenOrders> orders_;
  std::optional<OrderOutcomes> outcomes_;
  std::optional<ChainFaultQueue> chain_faults_;
  std::optional<AnswerHold> answer_hold_;  // then, if blocks are held around faults
  std::optional<Customers> customers_;     // these two if the file has `customers`
  std::optional<Overdrafts> overdrafts_;
  ExtraOperations* extra_ = nullptr;
  DriverNode* driver_ = nullptr;     // the node of `chain_`, if a driver reads it
  std::set<std::string> delivered_;  // transactions that the service has heard of
  BroadcastLog broadcasts_;
  std::uint64_t faults_ = 0;
  std::size_t undecided_messages_ = 0;  // between prepare_hold() and the end of while_held()
  runtime::Timer gate_{loop_, [this] { look_for_payment(); }};
  runtime::Timer recent_{loop_, [this] { follow_recent_orders(); }};
  runtime::Timer signatures_{loop_, [this] { look_for_signatures(); }};
  std::vector<Order> unsigned_;  // with a quorum
  Instant next_question_, no_questions_until_;
  std::optional<Instant> calm_from_;  // after a sequence: later orders are outside faults and holds
  std::size_t orders_until_calm_ = 0;  // those before the end of the last hold
  bool faults_allowed_ = false, asking_ = false, asked_all_ = false, recorded_ = false;
  bool load_ended_ = false, has_settled_ = false;
  bool is_probing_ = false;  // the newest fault is a probe
};

Status SystemPayments::join_series(const std::string& folder) {
  auto opened = SeriesOrders::open(folder, std::filesystem::path(run_dir_).filename());
  if (!opened) return opened.error();
  series_ = std::move(opened).value();
  series_folder_ = folder;
  return {};
}

Status SystemPayments::open_regtest(const targets::Say& say, Duration limit) {
  Result<std::unique_ptr<ChainNode>> node = open_bitcoin_node(plan_.chain, limit);
  if (!node) return node.error();
  const Result<bool> funded = fund_service(plan_.chain);
  if (!funded) return funded.error();
  if (*funded) {
    say("chain: the service had no coins, so some were mined for it");
    node = open_bitcoin_node(plan_.chain, limit);
    if (!node) return node.error();
  }
  keep_chain(std::move(node).value(), "regtest", say);
  if (Status noted = plan_.chain.node ? note_chain_in_use(*plan_.chain.node) : Status{}; !noted)
    return noted;
  generator_ = std::make_unique<PaymentGenerator>(
      experiment_.workload, seed_, std::vector<std::string>{record::kServiceEndpoint},
      plan_.payment.address_type);
  return WalletAddresses(plan_).check_descriptors();
}

Status SystemPayments::open_by_driver(const targets::Say& say, Duration limit) {
  Result<std::unique_ptr<DriverNode>> node =
      DriverNode::open(plan_, seed_, run_dir_ + kChainDriverLog, limit);
  if (!node) return node.error();
  driver_ = node->get();
  keep_chain(std::move(node).value(), driver_->network(), say);
  generator_ =
      std::make_unique<ListedOrders>(plan_.payment, [this] { return driver_->take_address(); });
  return driver_->check_faults(experiment_.faults);
}

void SystemPayments::keep_chain(std::unique_ptr<ChainNode> node, const std::string& network,
                                const targets::Say& say) {
  chain_ = std::make_unique<MinedChain>(std::move(node), milliseconds(plan_.chain.mine_every_ms));
  say("chain: " + network + " at " + masked_url(plan_.chain.rpc) + ", block " +
      std::to_string(chain_->start().height));
}

Status SystemPayments::start(const targets::Say& say) {
  const Duration limit = std::max(targets::kSystemStartLimit,
                                  seconds(experiment::longest_start_s(system_.plan().parts)));
  if (Status opened = plan_.chain.driver ? open_by_driver(say, limit) : open_regtest(say, limit);
      !opened)
    return opened;
  // Only now: a request may need the node's cookie, which it writes after it has opened its port.
  Result<std::unique_ptr<ServicePayer>> payer =
      ServicePayer::create(loop_, plan_.payment, run_dir_ + kDriverLog);
  if (!payer) return payer.error();
  payer_ = std::move(payer).value();
  if (driver_ != nullptr) payer_->pay_listed(driver_->decimals());
  if (series_) continue_series();
  payer_->on_new_order([this](const Order& order) { note_new_order(order); });
  payer_->on_accepted([this](const Order& order, const std::string& id) {
    system_.sessions().note_marks(order.id, {id});
    orders_->accepted(order);
  });
  watch_orders();
  const auto until_fault = [this](const record::TapMessage& request) {
    return system_.answers_until_fault(request);
  };
  if (hold_->enabled()) {
    answer_hold_.emplace(loop_, AnswerHold::Hooks{until_fault, [this] { return chain_->height(); },
                                                  [this](bool on) { chain_->defer_blocks(on); }});
  }
  chain_faults_.emplace(
      loop_, *chain_, plan_, experiment_.sequence ? success_limit() : Duration{},
      ChainFaultQueue::View{[this]() -> const std::vector<Order>& { return payer_->asked(); },
                            [this](Instant since) { return hold_->held_since(since); },
                            [this] { return system_.is_disturbed(); },
                            [this] { hold_->allow_orders(1); }});
  return plan_.payment.customers ? open_customers() : Status{};
}

Status SystemPayments::open_customers() {
  const CustomerPlan& plan = *plan_.payment.customers;
  for (const experiment::FaultRule& rule : experiment_.faults) {
    if (rule.target.workload == kCustomersVictim && !plan.can_create)
      return Error{ErrorKind::Usage,
                   "the fault `overdraw` needs new customers: write `create` under "
                   "payment.customers, or remove the fault"};
  }
  const Amount largest =
      driver_ != nullptr ? plan_.payment.max_amount : experiment_.workload.max_amount_sat;
  customers_.emplace(
      loop_, Customers::Setting{plan, payer_->service(), *generator_, payer_->decimals(), largest,
                                seed_, run_dir_, series_folder_});
  return customers_->open();
}

Status SystemPayments::first_operation(ExtraOperations& extra, const targets::Say& /*say*/,
                                       const std::function<bool()>& /*cancelled*/) {
  extra_ = &extra;
  if (!customers_) return {};
  overdrafts_.emplace(
      Overdrafts::View{plan_.payment.customers->fee, *customers_, *generator_, *payer_, extra,
                       [this] { return !lacks_addresses(); }, [this] { return is_saturated(); },
                       [this] { return load_ended_; }},
      seed_ + 1);
  return {};
}

Status SystemPayments::close_customers() {
  std::set<std::string> unsettled;
  for (const Order& order : payer_->asked()) {
    const std::optional<PaymentStatus> reported = orders_->reported(order);
    const bool is_paid =
        is_in_block(order) && (!plan_.payment.status || reported == PaymentStatus::Paid);
    if (!has_settled_ || (!is_paid && !payer_->is_declined(order)))
      unsettled.insert(order.customer);
  }
  return customers_->close(unsettled);
}

// Another miner, or a run that ended without its export, may have added blocks that pay an order.
void SystemPayments::continue_series() {
  const std::optional<ChainPoint>& last = series_->compared_until();
  if (const Status read = last ? chain_->start_at(*last) : Status{}; !read)
    series_status_ = read.error().with_context("the blocks since the last run were not compared");
}

void SystemPayments::note_new_order(const Order& order) {
  chain_->expect_payment(loop_.now());
  if (const Status noted = series_ ? series_->note(order, chain_->start()) : Status{};
      !noted && series_status_)
    series_status_ = noted.error().with_context("the orders were not kept for later runs");
  if (!plan_.quorum) return;
  system_.sessions().note_request(order.id, {order.address});
  unsigned_.push_back(order);
  if (!signatures_.armed()) signatures_.arm(loop_.now() + kOrderLook);
}

// The members may work on an order until its payment reaches the node.
void SystemPayments::look_for_signatures() {
  std::erase_if(unsigned_, [this](const Order& order) {
    const bool is_over = chain_->offered(order.address) > 0 || payer_->is_declined(order);
    if (is_over) system_.sessions().note_outcome(order.id, {});
    return is_over;
  });
  if (!unsigned_.empty()) signatures_.arm(loop_.now() + kOrderLook);
}

// The members see only a hash of the transaction, but the last of their messages has its r.
void SystemPayments::mark_signatures(const RecordedChain& chain) {
  std::map<std::string, std::string> ids;  // by address
  for (const Order& order : payer_->asked()) ids[order.address] = order.id;
  const MinedTransactions mined = read_chain(chain);
  for (const ChainTransaction& transaction : mined.all) {
    std::vector<std::string> marks;
    for (const TransactionSignature& one : transaction.signatures) marks.push_back(to_hex(one.r));
    for (const ListedTransfer& transfer : transaction.transfers) {
      if (ids.contains(transfer.to)) system_.sessions().note_marks(ids.at(transfer.to), marks);
    }
  }
}

void SystemPayments::watch_orders() {
  Duration recovery_delay{};  // the longest that the run itself waits before it restores a part
  for (const experiment::FaultRule& rule : experiment_.faults) {
    recovery_delay = std::max(recovery_delay, milliseconds(rule.recover.after_ms));
    if (!rule.fault->network) continue;
    for (const std::uint32_t ms : rule.fault.durations_ms())
      recovery_delay = std::max(recovery_delay, milliseconds(ms));
  }
  hold_.emplace(loop_, seconds(plan_.chain.hold_blocks_s),
                recovery_delay + system_.return_limit() + targets::kPartEndLimit,
                BlockHold::Hooks{[this] { stop_mining(); }, [this] { chain_->resume(); },
                                 [this] { return chain_->height(); },
                                 [this] { return !is_probing_ && system_.is_disturbed(); }});
  orders_.emplace(
      plan_, OpenOrders::View{[this] { return loop_.now(); },
                              [this](Instant since) { return hold_->held_since(since); },
                              [this]() -> const std::vector<Order>& { return payer_->asked(); },
                              [this]() -> const std::vector<Order>& { return payer_->accepted(); },
                              [this](const Order& order) { return is_in_block(order); },
                              [this](const Order& order) { return payer_->is_disowned(order); }});
  const auto state_of = [this](const Order& order) {
    return OrderOutcomes::State{
        payer_->first_requested(order), payer_->is_accepted(order),     is_in_block(order),
        orders_->reported(order),       chain_->offered(order.address), payer_->is_declined(order)};
  };
  const auto fault_free_since = [this](Instant since) {
    // Only a sequence asks about every open order, and so can tell a lost one from a failed one.
    if (!experiment_.sequence) return Duration{};
    return system_.is_disturbed() ? Duration{} : orders_->fault_free_since(since);
  };
  outcomes_.emplace(
      plan_, OrderOutcomes::View{[this] { return loop_.now(); },
                                 [this]() -> const std::vector<Order>& { return payer_->asked(); },
                                 state_of, fault_free_since,
                                 [this] { return orders_->excused_by_stalls(); }});
}

void SystemPayments::stop_mining() {
  chain_->hold();
  chain_->await_miner(kSeenLimit, renew_taps_);
}

// The orders that a hold has room for are left to a sequence.
bool SystemPayments::admit() {
  if (chain_faults_->pauses_orders() || is_saturated() || lacks_addresses() || !has_funds())
    return false;
  if (experiment_.sequence &&
      (hold_->active() || !outcomes_->has_room() || outcomes_->has_backlog()))
    return false;
  return Workload::admit() && hold_->admit_order();
}

// A question about an older order could pass a point that is armed for this one.
bool SystemPayments::admit_extra() {
  if (chain_faults_->pauses_orders() || is_saturated() || lacks_addresses() || !has_funds())
    return false;
  if (!outcomes_->has_room() || (!hold_->active() && !hold_->admit_order())) return false;
  no_questions_until_ = loop_.now() + kOrderLook;
  return true;
}

// The cells share their holds, so every order until now had an excuse to be refused.
bool SystemPayments::needs_more_load() {
  const std::vector<Order>& asked = payer_->asked();
  if (!calm_from_ || hold_->active()) {
    calm_from_ = loop_.now() + microseconds(kLeastGraceUs);
    orders_until_calm_ = asked.size();
  }
  orders_->watch_first(orders_until_calm_);
  const bool has_enough =
      asked.size() >= kOrdersAfterSequence &&
      payer_->first_requested(asked[asked.size() - kOrdersAfterSequence]) > *calm_from_;
  return !has_enough && loop_.now() < *calm_from_ + kLoadAfterSequence;
}

std::vector<std::string> SystemPayments::waiting(Instant requested_by) const {
  std::vector<std::string> out;
  for (const Order& order : payer_->asked()) {
    if (payer_->first_requested(order) <= requested_by && !payer_->is_declined(order) &&
        chain_->offered(order.address) == 0)
      out.push_back(order.id);
  }
  return out;
}

Outcomes SystemPayments::outcomes() {
  Outcomes out = outcomes_->look();
  out.admits_fault = out.admits_fault && faults_allowed_;
  out.held = hold_->active();
  // An unpaid order has a deadline, so the time of its payment must be known closely.
  if (!out.unfinished.empty() && !out.held) chain_->expect_payment(loop_.now());
  if (!overdrafts_ || !out.violation.empty()) return out;
  for (const auto& [first, second] : overdrafts_->pairs()) {
    if (is_carried_out(first) && is_carried_out(second))
      out.violation = "the orders " + first + " and " + second + " overdrew their customer";
  }
  return out;
}

void SystemPayments::record(const record::TapMessage& message) {
  recorder_->message(message);
  broadcasts_.note(message);
  if (chain_ && !message.txid.empty()) chain_->expect_payment(loop_.now());
  if (answer_hold_) answer_hold_->note(message);
}

void SystemPayments::recovered() {
  if (answer_hold_) answer_hold_->forget_requests();
  orders_->recovered();
  chain_->expect_payment(loop_.now());
  // The next fault may come before the next round of questions.
  if (experiment_.sequence && recent_.armed()) {
    next_question_ = no_questions_until_ = loop_.now();
    recent_.arm(loop_.now());
  }
}

void SystemPayments::look_for_payment() {
  faults_allowed_ = std::ranges::any_of(payer_->accepted(),
                                        [this](const Order& one) { return is_in_block(one); });
  if (faults_allowed_) return system_.allow_faults();
  gate_.arm(loop_.now() + kOrderLook);
}

// By its address, or by its program.
bool SystemPayments::is_witness(const targets::Part& part) const {
  if (is_witness_address(part.plan().ready)) return true;
  const std::optional<ProcessFacts> found = part.local_process();
  return found && runs_bitcoin(*found);
}

// A probe needs a steady flow of payments for minutes, so it holds no blocks.
void SystemPayments::before_fault() {
  if (is_probing_)
    hold_->allow_orders(kOrdersOfProbe);
  else
    hold_->begin();
  system_.sessions().note_fault(loop_.now());
  chain_->note_fault(loop_.now());
  if (++faults_ == 1) recent_.arm(loop_.now() + kOrderLook);
}

// A network would have heard of the newest payments; a node alone forgets them.
void SystemPayments::before_witness_ends(const std::string& part) {
  if (chain_->see_all(kSeenLimit, renew_taps_)) return;
  const std::string why = chain_->trouble();
  system_.trouble("part " + part + " did not list its unconfirmed transactions before the fault" +
                  (why.empty() ? "" : ": " + why));
}

std::function<void()> SystemPayments::prepare_hold(const record::TapMessage& message) {
  ++undecided_messages_;
  const bool stops_mining = hold_->enabled();
  if (stops_mining) chain_->hold();
  return [&chain = *chain_, stops_mining, txid = message.txid] {
    if (stops_mining) chain.await_miner(kSeenLimit, [] {});
    if (!txid.empty()) chain.await_transaction(txid, kTransactionLimit);
  };
}

void SystemPayments::while_held(const record::TapMessage& message,
                                const std::function<void()>& handle) {
  if (hold_->enabled() && !hold_->active()) stop_mining();  // a hold may have ended meanwhile
  const std::uint64_t faults_before = faults_;
  handle();
  if (faults_ == faults_before) delivered(message);
  // Without a fault there is no hold.
  if (--undecided_messages_ == 0 && hold_->enabled() && !hold_->active()) chain_->resume();
}

// A fault at the node's answer to a broadcast is meant for a payment of this run that the node has
// and the service has not heard of. At any other it would pass a service that it never tested.
std::string SystemPayments::why_no_fault_at(const record::TapMessage& message) {
  const std::string& txid = message.txid;
  if (txid.empty()) return "";
  const std::string why = "the last message at its point was about a transaction that ";
  if (delivered_.contains(txid)) return why + "the service had already heard of";
  if (hold_->enabled() && chain_->in_block(txid))
    return why + "was already in a block: raise chain.mine_every_ms, and let nothing else mine";
  const std::vector<Bytes> scripts = chain_->scripts_paid_by(txid);
  // The node does not have it yet where the tap stands before a signer or a queue.
  if (scripts.empty()) return "";
  return pays_order(scripts) ? "" : why + "pays no order of this run";
}

// A rejection tells the service that the transaction was not sent, so that must be true. One that
// pays an order of this run is new, and no earlier run can have forwarded it.
std::string SystemPayments::why_no_rejection_of(const record::TapMessage& broadcast) {
  const std::string why = "the last message at its point broadcast a transaction that ";
  const Result<bitcoin::Transaction> transaction = bitcoin::parse_transaction_hex(
      broadcast.transactions.size() == 1 ? broadcast.transactions.front() : "");
  if (!transaction) return why + "could not be read";
  std::vector<Bytes> scripts;
  for (const bitcoin::TxOut& output : transaction->outputs) scripts.push_back(output.script);
  if (!pays_order(scripts)) return why + "pays no order of this run";
  const std::string txid = bitcoin::txid_to_hex(bitcoin::txid(*transaction));
  if (broadcasts_.requests_with(txid) > 1) return why + "a tap had already forwarded";
  if (!chain_->await_transaction(txid, kTransactionLimit))
    return why + "the node, which did not answer, may have had";
  return chain_->scripts_paid_by(txid).empty() ? "" : why + "the node already had";
}

bool SystemPayments::pays_order(const std::vector<Bytes>& scripts) const {
  const std::vector<Order>& orders = payer_->asked();
  return std::any_of(orders.rbegin(), orders.rend(), [&](const Order& order) {
    return std::ranges::find(scripts, chain_->script_of(order.address)) != scripts.end();
  });
}

// An order whose payment is withheld may fail although it was reported as paid.
std::vector<Order> SystemPayments::orders_to_follow() const {
  std::vector<Order> out = orders_->recent();
  std::set<std::string> withheld = chain_->orphans().withheld_orders();
  for (const Order& order : out) withheld.erase(order.id);
  if (withheld.empty()) return out;
  std::ranges::copy_if(payer_->asked(), std::back_inserter(out),
                       [&withheld](const Order& order) { return withheld.contains(order.id); });
  return out;
}

// A service may report an order as failed for a while after a crash, and pay it all the same.
void SystemPayments::follow_recent_orders() {
  if (loop_.now() >= no_questions_until_) ask_open(orders_to_follow());
  recent_.arm(loop_.now() + kOrderLook);
}

void SystemPayments::ask_complete(std::function<void(Result<bool>)> done) {
  recent_.cancel();
  load_ended_ = true;
  const OpenOrders::Look look = orders_->look();
  if (look.wants_order) send_later_order();
  has_settled_ = !customers_ || customers_->has_settled(look.over || look.open.empty());
  if (!look.gave_up.empty() && has_settled_) {
    const std::string why = payer_->why_no_state(look.open.front().id);
    system_.trouble(
        look.gave_up +
        (why.empty() ? "" : "; the `status` request for the first gave no state: " + why));
  }
  // The first round asks about every order: one without an answer may be open at the service.
  if (!look.over && ask_open(asked_all_ ? look.open : payer_->asked())) asked_all_ = true;
  const bool over =
      (((look.over && has_settled_) || payer_->service().broken()) && !hold_->active()) ||
      !chain_->failure().empty();
  loop_.post([over, done = std::move(done)] { done(over); });
}

void SystemPayments::send_later_order() {
  if (lacks_addresses() || !has_funds()) return;
  const std::size_t asked = payer_->asked().size();
  experiment::Prng prng(seed_ + kFirstLaterOrder + asked);
  extra_->send_once(asked % payer_->endpoints().size(),
                    {"", generator().next(kFirstLaterOrder + asked, prng)},
                    [](const Result<Answer>& /*answer*/) {});
}

// False where it is too early for the next round.
bool SystemPayments::ask_open(const std::vector<Order>& open) {
  if (customers_) customers_->watch_payers();
  if (open.empty() || asking_ || loop_.now() < next_question_) return false;
  asking_ = true;
  for (const Order& order : open) {
    if (customers_ && chain_->offered(order.address) > 0) customers_->watch(order.customer);
  }
  payer_->ask_states(
      open,
      [this](const StatusAnswer& answer) {
        if (!recorded_ && orders_->heard(answer)) recorder_->status(answer);
      },
      [this, open] {
        report_declined(open);
        asking_ = false;
        next_question_ = loop_.now() + kAskAgain;
      });
  return true;
}

void SystemPayments::report_declined(const std::vector<Order>& orders) {
  for (const Order& order : orders) {
    if (payer_->is_declined(order)) chain_->orphans().decline(order.id);
  }
}

Status SystemPayments::last_questions(const targets::Say& say) {
  say("asking the service for the state of each payment");
  const auto done = std::make_shared<bool>(false);  // answers may come when nobody waits any more
  payer_->ask_states(
      payer_->asked(),
      [this](const StatusAnswer& answer) {
        if (!recorded_) recorder_->status(answer);
      },
      [done] { *done = true; });
  const bool is_answered = loop_.run_until([done] { return *done; }, kStatesLimit);
  // After a stop, a correct service may still have debits and refunds to book.
  if (customers_ && has_settled_) customers_->read_closing_balances();
  if (is_answered) return {};
  return Error{ErrorKind::Network,
               "the service did not report the state of every payment within 60 s"};
}

Status SystemPayments::export_records(const targets::Say& say) {
  say("exporting the chain");
  std::vector<MiningHold> holds = hold_->finish();
  report_declined(payer_->asked());
  Result<RecordedChain> chain = chain_->finish(
      plan_.chain.confirmations, system_.may_lack_witness() ? kSeenLimit : kChainLimit);
  recorded_ = true;
  gate_.cancel();
  recent_.cancel();
  signatures_.cancel();
  if (const std::string problem = payer_->service().problem(); !problem.empty())
    system_.trouble(problem);
  if (chain_->lost_blocks()) {
    system_.trouble(
        "the node forgot blocks, so its wallet may hold payments that the chain lacks: if a "
        "part is that node, give it the address of chain/rpc as its `ready`");
  }
  if (const Status closed = customers_ ? close_customers() : Status{}; !closed)
    system_.trouble("the balances were not recorded: " + closed.error().message);
  if (!chain) return targets::both(series_status_, chain.error());
  if (plan_.quorum) mark_signatures(*chain);
  chain->holds = std::move(holds);
  const std::int64_t end_us = loop_.now().us;  // nothing is watched while the node is asked
  NodeFacts facts = node_facts(*chain, say);
  facts.forgotten = payer_->forgotten();
  for (const Order& order : payer_->accepted()) {
    if (payer_->is_disowned(order) && !is_in_block(order)) facts.forgotten.insert(order.id);
  }
  facts.replies = chain_->replies();
  const Status left = series_ ? leave_series(*chain, facts) : Status{};
  return targets::both(left, recorder_->close(*chain, facts, end_us));
}

Status SystemPayments::leave_series(const RecordedChain& chain, NodeFacts& facts) {
  std::vector<EarlierOrder> own;
  for (const Order& order : payer_->asked()) {
    own.push_back(
        {series_->run(), order.id, order.address, payer_->is_declined(order) ? 0 : order.amount});
  }
  const Status compared = compare_series_nonces(series_folder_, series_->run(), chain, facts);
  if (!compared && series_status_)
    series_status_ = compared.error().with_context("the nonces of the series were not compared");
  const Status shared = chain.listing ? Status{}
                                      : share_usual_coins(series_folder_, series_->run(),
                                                          payer_->asked(), chain, facts);
  if (!shared && series_status_)
    series_status_ = shared.error().with_context("the coins of the series were not compared");
  const Status closed = series_->close(own, chain, facts);
  if (closed) return series_status_;
  return targets::both(series_status_,
                       closed.error().with_context("the orders of the series were not compared"));
}

// A node that has no wallet, or does not allow these calls, serves a file that names no wallet.
NodeFacts SystemPayments::node_facts(const RecordedChain& chain, const targets::Say& say) {
  AskedFacts asked = ask_node_facts(plan_, payer_->asked(), chain, chain_->sightings());
  if (!asked.complete) {
    const std::string why = "the node did not say whose coins the transactions moved: " +
                            asked.complete.error().message;
    if (plan_.payment.wallet.use() == WalletUse::Named)
      system_.trouble(why);
    else
      say(why);
  }
  return std::move(asked.facts);
}

targets::Checked check_payment_setup(runtime::EventLoop& /*loop*/,
                                     const experiment::SystemPlan& system) {
  const PayoutPlan& plan = payout_plan(system);
  // A secret may be written by a part at its start.
  if (const Status usable = check_client(plan.payment); !usable)
    return plan.payment.driver ? usable.error() : targets::unless_started(system, usable.error());
  if (const auto& customers = plan.payment.customers) {
    for (const auto* client : {&customers->balance, &customers->create}) {
      if (const Status usable = *client ? check_client(client->value()) : Status{}; !usable)
        return targets::unless_started(system, usable.error().with_context("customers"));
    }
  }
  const Status open = probe_client(plan.payment);
  if (!open && !targets::unless_started(system, open.error())) return open.error();
  return (plan.payment.driver ? "the run would start " : "requested with ") +
         experiment::client_in_words(plan.payment);
}

targets::Checked check_chain(runtime::EventLoop& /*loop*/, const experiment::SystemPlan& system) {
  const PayoutPlan& plan = payout_plan(system);
  if (const std::optional<experiment::DriverPlan>& driver = plan.chain.driver) {
    const Status found = check_command_line(driver->command);
    if (!found) return targets::unless_started(system, found.error().with_context("chain driver"));
    return "the run would start the chain driver " + quoted_command(driver->command);
  }
  if (const std::optional<OwnNodePlan>& node = plan.chain.node) {
    if (const Status startable = check_own_node(*node); !startable) return startable.error();
    return "the run would start a regtest node in " + node->folder + ", at " + node->rpc;
  }
  if (targets::is_started_by_run(system, experiment::address_of_url(plan.chain.rpc)))
    return masked_url(plan.chain.rpc) + ", of a part that would be started";
  if (targets::is_beyond_dry_run(plan.chain.rpc))
    return masked_url(plan.chain.rpc) + targets::kNeedsAgent;
  const auto chain = open_bitcoin_node(plan.chain, {});
  if (!chain) return chain.error();
  if (const Status valid = WalletAddresses(plan).check_descriptors(); !valid) return valid.error();
  return "regtest at " + masked_url(plan.chain.rpc) + ", block " +
         std::to_string((*chain)->start().height);
}

}  // namespace

Result<std::unique_ptr<Workload>> make_system_payments(const WorkloadContext& context) {
  if (const std::optional<OwnNodePlan>& node = payout_plan(*context.experiment.system).chain.node) {
    if (const Status startable = check_own_node(*node); !startable) return startable.error();
  }
  Result<std::unique_ptr<Recorder>> recorder = Recorder::create(context.run_dir);
  if (!recorder) return Error{ErrorKind::Preflight, recorder.error().message};
  auto payments = std::make_unique<SystemPayments>(context.loop, context.system, context.experiment,
                                                   context.run_dir, std::move(recorder).value());
  context.system.observe(*payments);
  return std::unique_ptr<Workload>(std::move(payments));
}

std::vector<targets::WorkloadCheck> payout_checks() {
  return {{"payments", check_payment_setup}, {"chain", check_chain}};
}

}  // namespace roulette::chaos::workload::payments
