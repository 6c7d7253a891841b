// A system under test in a run: see system_subject.h.
#include "chaos/target/system/system_subject.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <filesystem>
#include <map>
#include <set>
#include <thread>
#include <utility>

#include <sys/utsname.h>

#include <nlohmann/json.hpp>

#include "chaos/tap/standing_taps.h"
#include "chaos/tap/tap_address.h"
#include "chaos/tap/tap_holder.h"
#include "chaos/target/system/left_parts.h"
#include "chaos/target/system/part.h"
#include "chaos/target/system/recorder.h"
#include "chaos/target/system/which_node.h"
#include "chaos/text/secret_text.h"
#include "chaos/workload/payments/block_hold.h"
#include "chaos/workload/payments/http_payer.h"
#include "chaos/workload/payments/open_orders.h"
#include "chaos/workload/payments/payment_messages.h"
#include "chaos/workload/payments/regtest_chain.h"
#include "common/base/assert.h"

namespace roulette::system {
namespace {

using chaos::Victim;
using nlohmann::json;

constexpr Duration kStartLimit = seconds(60);
constexpr Duration kReturnLimit = seconds(60);      // for a part without an objective,
constexpr Duration kBeyondObjective = seconds(10);  // with one to say how late it was,
constexpr Duration kMaxReturnLimit = seconds(900);  // but not for ever
constexpr Duration kEndLimit = seconds(30);
constexpr Duration kStatesLimit = seconds(60);
constexpr Duration kChainLimit = seconds(60);
constexpr Duration kLook = milliseconds(100);
constexpr Duration kStands = seconds(5);    // for a part that is on its way back by itself
constexpr Duration kAskAgain = seconds(1);  // about orders that are still open
constexpr Duration kLongestRetry = milliseconds(250);  // the resolution of a measured outage
constexpr Duration kSeenLimit = seconds(8);            // for the node to tell what it holds

Victim victim_of(const std::string& name) {
  return {name, name};
}

// Whether what listens there is started and ended by the run.
bool is_ours(const chaos::SystemPlan& plan, const std::string& place) {
  return std::any_of(plan.parts.begin(), plan.parts.end(), [&](const chaos::PartPlan& part) {
    return !part.command.empty() && chaos::same_address(part.ready, place);
  });
}

class SystemSubject final : public chaos::Subject,
                            public chaos::Victims,
                            public chaos::Points,
                            public chaos::Senders {
 public:
  SystemSubject(runtime::EventLoop& loop, chaos::SystemPlan plan, SystemPlace place)
      : loop_(loop),
        plan_(std::move(plan)),
        place_(std::move(place)),
        gate_(loop, [this] { look_for_payment(); }) {
    for (const chaos::PartPlan& part : plan_.parts)
      members_.try_emplace(part.name, loop, part, place_.run_dir + "/work/" + part.name + ".log");
  }

  // ---- Subject
  void watch(chaos::VictimWatcher* victims, chaos::PointWatcher* points) override {
    ends_ = victims;
    hits_ = points;
  }
  Status start(const Say& say) override;
  void cancel_start() override { cancelled_ = true; }
  void begin() override {
    chain_->mine_steadily();
    gate_.arm(loop_.now() + kLook);
  }
  Victims& victims() override { return *this; }
  Points& points() override { return *this; }
  chaos::Payer& payer() override { return *payer_; }
  chaos::Standing standing() const override;
  Duration return_limit() const override;
  Duration longest_retry() const override { return kLongestRetry; }
  bool admit_order() override { return hold_->admit_order(); }
  Duration held_since(Instant since) const override { return hold_->held_since(since); }
  std::optional<std::string> hopeless(bool rejecting) override {
    return orders_->hopeless(rejecting);
  }
  Duration settle_limit() const override { return orders_->longest_wait() + kEndLimit; }
  void ask_settled(std::function<void(Result<bool>)> done) override;
  Status finish(const std::function<Status()>& last_questions, const Say& say) override;
  void abandon() override { static_cast<void>(end_parts()); }
  chaos::SubjectFacts facts() const override { return {}; }
  std::string environment_json() const override;

  // ---- Victims
  std::vector<Victim> all() const override;
  std::optional<pid_t> pid(const Victim& victim) const override;
  bool serving(const Victim& victim) const override { return members_.at(victim.name).up; }
  int signal(const Victim& victim, int number) override;
  Status bring_back(const Victim& victim) override;
  Status resume(const Victim& victim) override;

  // ---- Points
  void arm(const Victim& by, const chaos::Arm& arm) override;
  void disarm(const Victim& by, std::uint32_t arm_id) override;
  void release(const Victim& by, const chaos::Hit& hit) override;
  Status lose(const Victim& by, const chaos::Hit& hit) override {
    before_fault();
    taps_.at(by.name)->lose(static_cast<std::int64_t>(hit.sequence));
    return {};
  }

  // ---- Senders
  chaos::Sender sender(const std::string& victim) const override {
    return trace_->relative_to(victim);
  }
  std::string blind_spots(const std::string& tap) const override {
    return taps_.at(tap)->blind_spots();
  }

 private:
  struct Member {
    Member(runtime::EventLoop& loop, const chaos::PartPlan& plan, const std::string& log)
        : part(loop, plan, log) {}
    Part part;
    bool up = false, is_node = false;
    bool dying = false, killed = false;  // who is only told to end may need what is held for that
    pid_t paused = 0;                    // or about to be
    bool struck = false;                 // and not back since
    bool awaited = false;                // on_back() will tell
    bool started = false;                // from here, in place of its keeper
  };
  // A point of a tap. The engine arms one again while its message is still held, so each arming has
  // a number of its own.
  struct Waiting {
    std::string tap;
    chaos::Arm arm;
    chaos::TapPoint point;
  };

  bool is_node(const Part& part) const;
  Status start_taps(const Say& say);
  Status start_parts(const Say& say);
  void look_for_payment();
  void send(std::int64_t number);
  bool kills_server_of(const std::string& tap) const;
  void on_hit(std::int64_t number, TapMessage message);
  void trace_sender(TapMessage& message);
  int pause(const std::string& name);
  void on_guarded(pid_t pid);
  void on_paused(const std::string& name, const Status& paused);
  void on_gone(const std::string& name, const Status& gone);
  Status wait_for(const std::string& name, bool start);
  void on_back(const std::string& name, const Result<ProcessFacts>& back);
  void keep_taps();
  void watch_orders();
  void before_fault();
  void follow_recent_orders();
  bool ask_open(const std::vector<Order>& open);
  void start_struck();
  void go_on();
  Status end_parts();
  void trouble(const std::string& what) { troubles_ += (troubles_.empty() ? "" : "; ") + what; }

  runtime::EventLoop& loop_;
  chaos::SystemPlan plan_;
  SystemPlace place_;
  std::map<std::string, Member> members_;
  std::unique_ptr<Recorder> recorder_;
  std::unique_ptr<RegtestChain> chain_;
  std::unique_ptr<HttpPayer> payer_;
  std::map<std::string, std::unique_ptr<TapHolder>> taps_;
  std::unique_ptr<SenderTrace> trace_;  // of the message that was held last
  std::set<std::string> begun_;         // places of taps that no earlier run left
  std::map<std::int64_t, Waiting> waiting_;
  std::int64_t armed_ = 0;
  struct Released {
    std::string tap;
    std::int64_t number;
    bool lost, killed;
  };
  std::vector<Released> released_;  // once nobody is dying
  runtime::Timer gate_;
  bool open_ = false;              // somebody may be struck
  std::optional<BlockHold> hold_;  // these two exist once it has started
  std::optional<OpenOrders> orders_;
  PaymentMessages messages_;
  std::uint64_t faults_ = 0;
  runtime::Timer recent_{loop_, [this] { follow_recent_orders(); }};
  Instant next_question_;
  bool asking_ = false, asked_all_ = false, recorded_ = false;
  bool cancelled_ = false;
  chaos::VictimWatcher* ends_ = nullptr;
  chaos::PointWatcher* hits_ = nullptr;
  std::string troubles_;
};

Status SystemSubject::start_taps(const Say& say) {
  for (const chaos::TapPlan& tap : plan_.taps) {
    const Result<std::string> control = tap_control(tap.listen);
    const Result<bool> started = !control
                                     ? control.error()
                                     : ensure_tap(place_.program, tap.listen, tap.to,
                                                  place_.run_dir + "/work/" + tap.name + ".log");
    if (!started) return started.error().with_context("tap " + tap.name);
    if (*started) begun_.insert(tap.listen);
    Result<std::unique_ptr<TapHolder>> held = TapHolder::hold(
        loop_, tap.name, *control,
        {[this](const TapMessage& message) {
           messages_.delivered(message.txid);
           recorder_->message(message);
         },
         [this](std::int64_t number, const TapMessage& message) { on_hit(number, message); },
         [this](std::int64_t, const TapMessage& message) {
           recorder_->message(message);
           orders_->recovered();
           ends_->ended(victim_of(message.tap), {Instant{message.at_us}, {}, {}, {}});
         },
         [this](const std::string& why) { trouble(why); }, [this](pid_t pid) { on_guarded(pid); },
         [this](const std::string& what) { trouble(what); }});
    if (!held) return held.error();
    taps_[tap.name] = std::move(held).value();
    say("tap " + tap.name + ": " + tap.listen + " to " + tap.to +
        (*started ? "" : ", from an earlier run"));
  }
  return {};
}

Status SystemSubject::start_parts(const Say& say) {
  std::vector<Part*> parts;
  for (auto& [name, member] : members_) parts.push_back(&member.part);
  if (Status up = start_all(loop_, parts, kStartLimit, [this] { return cancelled_; }); !up)
    return up;
  for (auto& [name, member] : members_) {
    member.up = true;
    const Result<std::string> found = member.part.description();
    if (!found) return found.error();
    say("part " + name + ": " + *found);
  }
  return {};
}

Status SystemSubject::start(const Say& say) {
  Result<std::unique_ptr<Recorder>> recorder = Recorder::create(place_.run_dir);
  if (!recorder) return recorder.error();
  recorder_ = std::move(recorder).value();
  for (const std::string& line : left_parts()) say("left by a run that was killed: " + line);
  if (const Status taps = start_taps(say); !taps) return taps;
  if (const Status parts = start_parts(say); !parts) return parts;
  Result<std::unique_ptr<RegtestChain>> chain = RegtestChain::open(plan_.chain, kStartLimit);
  if (!chain) return chain.error();
  chain_ = std::move(chain).value();
  say("chain: regtest at " + chaos::without_secrets(plan_.chain.rpc) + ", block " +
      std::to_string(chain_->start().height));
  // Only now: a request may need the node's cookie, which it writes after it has opened its port.
  Result<std::unique_ptr<HttpPayer>> payer = HttpPayer::create(loop_, plan_.payment);
  if (!payer) return payer.error();
  payer_ = std::move(payer).value();
  watch_orders();
  return {};
}

chaos::Standing SystemSubject::standing() const {
  const auto all = static_cast<std::uint32_t>(members_.size());
  const auto up = static_cast<std::uint32_t>(std::count_if(
      members_.begin(), members_.end(), [](const auto& member) { return member.second.up; }));
  return {"parts", up, all, all};
}

Duration return_limit_of(const chaos::PartPlan& part) {
  if (!part.returns_within_ms) return kReturnLimit;
  return std::clamp(milliseconds(*part.returns_within_ms) + kBeyondObjective, kReturnLimit,
                    kMaxReturnLimit);
}

Duration SystemSubject::return_limit() const {
  Duration longest = kReturnLimit;
  for (const chaos::PartPlan& part : plan_.parts)
    longest = std::max(longest, return_limit_of(part));
  return longest;
}

void SystemSubject::keep_taps() {
  for (const auto& [name, tap] : taps_) tap->renew();
}

void SystemSubject::watch_orders() {
  const auto is_down = [](const auto& one) { return !one.second.up; };
  hold_.emplace(
      loop_, seconds(plan_.chain.hold_blocks_s),
      place_.longest_recovery_delay + return_limit() + kEndLimit,
      BlockHold::Hooks{[this] { chain_->hold(kSeenLimit, [this] { keep_taps(); }); },
                       [this] { chain_->resume(); }, [this] { return chain_->height(); },
                       [this, is_down] { return std::ranges::any_of(members_, is_down); }});
  orders_.emplace(
      plan_,
      OpenOrders::View{[this] { return loop_.now(); },
                       [this](Instant since) { return held_since(since); },
                       [this]() -> const std::vector<Order>& { return payer_->asked(); },
                       [this]() -> const std::vector<Order>& { return payer_->accepted(); },
                       [this](const Order& order) { return chain_->arrived(order.address) > 0; }});
}

void SystemSubject::before_fault() {
  hold_->begin();
  if (++faults_ == 1) recent_.arm(loop_.now() + kLook);
}

// A service may report an order as failed for a while after a crash, and pay it all the same.
void SystemSubject::follow_recent_orders() {
  ask_open(orders_->recent());
  recent_.arm(loop_.now() + kLook);
}

void SystemSubject::ask_settled(std::function<void(Result<bool>)> done) {
  recent_.cancel();
  OpenOrders::Look look = orders_->look();
  if (!look.gave_up.empty()) trouble(look.gave_up);
  // The first round asks about every order: one without an answer may be open at the service.
  if (!look.over && ask_open(asked_all_ ? look.open : payer_->asked())) asked_all_ = true;
  const bool over = look.over && !hold_->active();
  loop_.post([over, done = std::move(done)] { done(over); });
}

// False where it is too early for the next round.
bool SystemSubject::ask_open(const std::vector<Order>& open) {
  if (open.empty() || asking_ || loop_.now() < next_question_) return false;
  asking_ = true;
  payer_->ask_states(
      open,
      [this](const StatusAnswer& answer) {
        if (!recorded_ && orders_->heard(answer)) recorder_->status(answer);
      },
      [this] {
        asking_ = false;
        next_question_ = loop_.now() + kAskAgain;
      });
  return true;
}

std::string SystemSubject::environment_json() const {
  json out{{"format", "roulette-environment"},
           {"version", 1},
           {"chain", chaos::without_secrets(plan_.chain.rpc)},
           {"parts", json::object()},
           {"taps", json::object()}};
  utsname kernel{};
  ::uname(&kernel);  // latencies of another machine are others
  out["kernel"] = std::string(kernel.sysname) + " " + kernel.release;
  out["machine"] = kernel.machine;
  out["cores"] = std::thread::hardware_concurrency();
  out["terms"] = json::parse(chaos::terms_json(plan_));
  for (const auto& [name, member] : members_) {
    if (const Result<ProcessFacts> found = member.part.find())
      out["parts"][name] = {{"pid", found->pid},
                            {"start_ticks", found->start_ticks},
                            {"uid", found->uid},
                            {"executable", found->executable},
                            {"cgroup", found->cgroup}};
  }
  for (const chaos::TapPlan& tap : plan_.taps)
    out["taps"][tap.name] = {{"listen", tap.listen}, {"to", tap.to}};
  return out.dump(2, ' ', false, json::error_handler_t::replace) + "\n";
}

// ---- victims ----

std::vector<Victim> SystemSubject::all() const {
  std::vector<Victim> out;
  for (const auto& [name, member] : members_) out.push_back(victim_of(name));
  return out;
}

std::optional<pid_t> SystemSubject::pid(const Victim& victim) const {
  const Result<ProcessFacts> found = members_.at(victim.name).part.find();
  return found ? std::optional(found->pid) : std::nullopt;
}

// By where it serves, or by its program.
bool SystemSubject::is_node(const Part& part) const {
  if (is_place_of(plan_.chain, part.plan().ready)) return true;
  const Result<ProcessFacts> found = part.find();
  return found && runs_bitcoin(*found);
}

int SystemSubject::signal(const Victim& victim, int number) {
  if (!open_) return -EAGAIN;
  before_fault();
  keep_taps();
  if (number == SIGSTOP) return pause(victim.name);
  Member& member = members_.at(victim.name);
  // A network would have heard of the newest payments; a node alone forgets them.
  member.is_node = is_node(member.part);
  if (member.is_node && !chain_->see_all(kSeenLimit, [this] { keep_taps(); })) {
    const std::string why = chain_->trouble();
    trouble("part " + victim.name + " did not tell which payments it held when it was struck" +
            (why.empty() ? "" : ": " + why));
  }
  const Status sent =
      member.part.strike(number,
                         [this, name = victim.name](const Status& gone) { on_gone(name, gone); });
  chain_->mine_on();
  if (!sent) {
    trouble(sent.error().message);
    return -ESRCH;
  }
  member.up = false;
  member.dying = member.struck = true;
  member.killed = number == SIGKILL;
  member.awaited = member.started = false;
  return 0;
}

// The tap is told first, for a run that dies leaves nobody who could let it go on.
int SystemSubject::pause(const std::string& name) {
  Member& member = members_.at(name);
  const Result<ProcessFacts> found = member.part.find();
  if (!found || taps_.empty()) return -ESRCH;
  member.up = false;
  member.dying = member.killed = true;
  member.paused = found->pid;
  taps_.begin()->second->guard(*found);
  return 0;
}

void SystemSubject::on_guarded(pid_t pid) {
  for (auto& [name, member] : members_) {
    if (member.paused != pid) continue;
    const Status told =
        member.part.pause([this, one = name](const Status& paused) { on_paused(one, paused); });
    if (!told) on_paused(name, told);
  }
}

void SystemSubject::on_paused(const std::string& name, const Status& paused) {
  members_.at(name).dying = false;
  if (!paused) trouble(paused.error().message);
  go_on();
  if (paused) ends_->paused(victim_of(name));
}

Status SystemSubject::resume(const Victim& victim) {
  Member& member = members_.at(victim.name);
  const Status goes_on = member.part.go_on();
  const pid_t pid = std::exchange(member.paused, 0);
  if (!taps_.empty()) taps_.begin()->second->unguard(pid);
  member.up = goes_on.ok();
  orders_->recovered();
  if (!goes_on) {
    member.struck = true;
    trouble(goes_on.error().message);
    return goes_on;
  }
  loop_.post([this, victim] { ends_->went_on(victim); });
  return {};
}

void SystemSubject::on_gone(const std::string& name, const Status& gone) {
  Member& member = members_.at(name);
  member.dying = false;
  if (!gone) trouble(gone.error().message);
  go_on();
  if (gone) ends_->ended(victim_of(name), {loop_.now(), {}, {}, {}});
}

Status SystemSubject::bring_back(const Victim& victim) {
  Member& member = members_.at(victim.name);
  // The end of the run was there first.
  if (!member.struck) loop_.post([this, victim] { ends_->serves(victim); });
  return member.struck ? wait_for(victim.name, false) : Status{};
}

Status SystemSubject::wait_for(const std::string& name, bool start) {
  Member& member = members_.at(name);
  const auto back = [this, name](const Result<ProcessFacts>& now) { on_back(name, now); };
  const Duration limit = return_limit_of(member.part.plan());
  const Status waits =
      start ? member.part.start_again(limit, back) : member.part.bring_back(limit, back);
  member.awaited = waits.ok();
  if (start && waits) member.started = true;
  return waits;
}

void SystemSubject::on_back(const std::string& name, const Result<ProcessFacts>& back) {
  Member& member = members_.at(name);
  member.awaited = false;
  if (back) {
    member.up = true;
    member.struck = false;
    orders_->recovered();
    return ends_->serves(victim_of(name));
  }
  if (back.error().kind != ErrorKind::Refused || member.started)
    return trouble(back.error().message);
  // That is its keeper's failing, and the rest of the run is to show something, too.
  ends_->stays_away(victim_of(name), back.error().message);
  if (const Status started = wait_for(name, true); !started) trouble(started.error().message);
}

// ---- points ----

void SystemSubject::look_for_payment() {
  const std::vector<Order>& accepted = payer_->accepted();
  const bool paid = std::any_of(accepted.begin(), accepted.end(), [this](const Order& order) {
    return chain_->arrived(order.address) > 0;
  });
  if (!paid) return gate_.arm(loop_.now() + kLook);
  open_ = true;
  for (const auto& [number, waiting] : waiting_) send(number);
}

void SystemSubject::arm(const Victim& by, const chaos::Arm& arm) {
  const auto point = chaos::parse_tap_point(arm.point);
  ROULETTE_ASSERT(point && taps_.contains(by.name));  // a file that names another is refused
  waiting_[++armed_] = {by.name, arm, *point};
  if (open_) send(armed_);
}

void SystemSubject::send(std::int64_t number) {
  const Waiting& waiting = waiting_.at(number);
  taps_.at(waiting.tap)
      ->arm(number, waiting.point.method, waiting.point.answer,
            static_cast<std::int64_t>(waiting.arm.passes));
}

void SystemSubject::disarm(const Victim& by, std::uint32_t arm_id) {
  std::erase_if(waiting_, [&](const auto& one) {
    if (one.second.arm.id != arm_id) return false;
    taps_.at(by.name)->release(one.first);
    return true;
  });
}

void SystemSubject::on_hit(std::int64_t number, TapMessage message) {
  const bool stops_mining = hold_->enabled() && !hold_->active();
  if (stops_mining) chain_->hold(kSeenLimit, [this] { keep_taps(); });
  const std::uint64_t faults_before = faults_;
  trace_sender(message);
  recorder_->message(message);
  const auto waiting = waiting_.extract(number);
  if (!waiting) {
    taps_.at(message.tap)->release(number);
  } else if (const chaos::Arm& armed = waiting.mapped().arm;
             !messages_.is_worth_a_fault(message.txid, payer_->asked(), *chain_, hold_->enabled(),
                                         [this] { keep_taps(); })) {
    arm(victim_of(message.tap), {armed.id, armed.point, 1});
    taps_.at(message.tap)->release(number);
  } else {
    hits_->hit(victim_of(message.tap), {armed.id, armed.point, armed.passes,
                                        static_cast<std::uint64_t>(number), loop_.now()});
  }
  if (faults_ == faults_before) messages_.delivered(message.txid);
  if (stops_mining && !hold_->active()) chain_->resume();  // no fault was injected
}

// Reading /proc keeps the loop from running, for long on a busy machine.
void SystemSubject::trace_sender(TapMessage& message) {
  keep_taps();
  std::vector<RunningPart> running;
  for (const auto& [name, member] : members_) {
    if (const Result<ProcessFacts> found = member.part.find())
      running.push_back({name, found->pid, is_place_of(plan_.chain, member.part.plan().ready)});
  }
  trace_ = std::make_unique<SenderTrace>(taps_.at(message.tap)->route(), std::move(running));
  message.sender = trace_->part();
  keep_taps();
}

// Whoever would have sent the answer a moment later is being killed.
bool SystemSubject::kills_server_of(const std::string& tap) const {
  const auto plan = std::find_if(plan_.taps.begin(), plan_.taps.end(),
                                 [&](const chaos::TapPlan& one) { return one.name == tap; });
  const bool to_node = is_place_of(plan_.chain, plan->to);
  return std::any_of(members_.begin(), members_.end(), [&](const auto& one) {
    const Member& member = one.second;
    const bool serves =
        chaos::same_address(member.part.plan().ready, plan->to) || (to_node && member.is_node);
    return serves && member.dying && member.killed && member.paused == 0;
  });
}

void SystemSubject::release(const Victim& by, const chaos::Hit& hit) {
  const auto point = chaos::parse_tap_point(hit.point);
  const bool lost = point && point->answer && kills_server_of(by.name);
  const bool killed = std::any_of(members_.begin(), members_.end(), [](const auto& one) {
    return one.second.dying && one.second.killed && one.second.paused == 0;
  });
  released_.push_back({by.name, static_cast<std::int64_t>(hit.sequence), lost, killed});
  go_on();
}

void SystemSubject::go_on() {
  const bool dying = std::any_of(members_.begin(), members_.end(),
                                 [](const auto& m) { return m.second.dying && m.second.killed; });
  if (dying) return;
  for (const auto& [tap, number, lost, killed] : std::exchange(released_, {})) {
    TapHolder& holder = *taps_.at(tap);
    lost     ? holder.lose(number)
    : killed ? holder.release_after_kill(number)
             : holder.release(number);
  }
}

// ---- the end ----

// Whoever was struck or paused and is not back: a run that ends early is no reason to leave them
// dead.
void SystemSubject::start_struck() {
  for (auto& [name, member] : members_) {
    if (member.paused != 0) static_cast<void>(resume(victim_of(name)));
    const bool tried = member.started && !member.awaited;
    if (!member.struck || tried ||
        !loop_.run_until([&one = member] { return !one.dying; }, kEndLimit))
      continue;
    const Status waits = member.awaited ? Status{} : wait_for(name, true);
    if (!waits) trouble(waits.error().message);
    // What becomes of it is told by on_back().
    static_cast<void>(loop_.run_until([&one = member] { return !one.awaited; },
                                      return_limit_of(member.part.plan()) + kEndLimit));
  }
}

Status SystemSubject::end_parts() {
  gate_.cancel();
  recent_.cancel();
  start_struck();
  taps_.clear();
  for (auto& [name, member] : members_) {
    if (const Status ended = member.part.end(kEndLimit); !ended) trouble(ended.error().message);
  }
  // Others stay: somebody's program may talk through them.
  for (const chaos::TapPlan& tap : plan_.taps) {
    if (!is_ours(plan_, tap.to) || begun_.erase(tap.listen) == 0) continue;
    if (const Status ended = stop_tap(tap.listen); !ended) trouble(ended.error().message);
  }
  return troubles_.empty() ? Status{} : Error{ErrorKind::Preflight, troubles_};
}

Status SystemSubject::finish(const std::function<Status()>& last_questions, const Say& say) {
  if (!open_) trouble("no payment reached this chain");
  for (const auto& [name, tap] : taps_) {
    if (const std::string unseen = tap->blind_spots(); !unseen.empty()) say(unseen);
  }
  start_struck();
  if (const Status asked = last_questions(); !asked) trouble(asked.error().message);
  say("asking the service how each payment stands");
  const auto told = std::make_shared<bool>(false);  // answers may come when nobody waits any more
  payer_->ask_states(
      payer_->asked(),
      [this](const StatusAnswer& answer) {
        if (!recorded_) recorder_->status(answer);
      },
      [told] { *told = true; });
  if (!loop_.run_until([told] { return *told; }, kStatesLimit))
    trouble("the service did not tell the state of every payment");
  for (auto& [name, member] : members_) {
    const Instant until = loop_.now() + kStands + member.part.probe_time();
    while (member.up && !member.part.serves() && loop_.now() < until) {
      [[maybe_unused]] const bool early = loop_.run_until([] { return false; }, kLook);
    }
    if (!member.up || !member.part.serves()) trouble("part " + name + " is down: start it again");
  }
  taps_.clear();  // nothing is waited for any more, and this loop stands still now
  // The run's own log is all that there is of events.
  std::error_code error;
  std::filesystem::copy_file(place_.run_dir + "/work/tool-0.events.ndjson",
                             place_.run_dir + "/events.ndjson", error);
  if (error) trouble("events.ndjson: " + error.message());
  say("exporting the chain");
  std::vector<Hold> holds = hold_->finish();
  Result<Chain> chain = chain_->finish(plan_.chain.confirmations, kChainLimit);
  if (chain) chain->holds = std::move(holds);
  recorded_ = true;
  if (chain_->lost_blocks()) {
    trouble(
        "the node forgot blocks, so its wallet may hold payments that the chain lacks: if a "
        "part is that node, give it the address of chain/rpc as its `ready`");
  }
  if (!chain)
    trouble(chain.error().message);
  else if (const Status closed = recorder_->close(*chain, loop_.now().us); !closed)
    trouble(closed.error().message);
  return end_parts();
}

}  // namespace

Result<std::unique_ptr<chaos::Subject>> make_subject(runtime::EventLoop& loop,
                                                     const chaos::SystemPlan& plan,
                                                     const SystemPlace& place) {
  return std::unique_ptr<chaos::Subject>(std::make_unique<SystemSubject>(loop, plan, place));
}

}  // namespace roulette::system
