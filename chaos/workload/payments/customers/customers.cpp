// See customers.h.
#include "chaos/workload/payments/customers/customers.h"

#include <algorithm>
#include <filesystem>
#include <utility>
#include <variant>

#include "chaos/workload/payments/customers/series_customers.h"
#include "common/base/bytes.h"
#include "common/crypto/hash.h"

namespace roulette::chaos::workload::payments {
namespace {

constexpr char kAccountField[] = "account";  // of a payload
constexpr Duration kAskCustomerAgain = milliseconds(200);
constexpr Duration kCustomerLimit = seconds(10);  // no further attempt begins after it
constexpr Duration kSettleMargin = milliseconds(200);
constexpr std::size_t kCustomersAtOnce = 8;
constexpr std::size_t kMostEarlierCustomers = 64;
constexpr std::uint32_t kOrdersFunded = 1000;
// Orders that were admitted together are made one after another.
constexpr std::int64_t kOrdersInReserve = 2;
constexpr std::size_t kNameDigits = 24;

}  // namespace

Customers::Customers(runtime::EventLoop& loop, Setting setting)
    : loop_(loop),
      setting_(std::move(setting)),
      largest_charge_(setting_.plan.fee.charge_for(setting_.largest_order).most),
      client_(setting_.plan, setting_.service, setting_.decimals),
      retry_timer_(loop, [this] {
        for (const std::function<void()>& retry : std::exchange(retries_, {})) retry();
      }) {}

// ---- asking ----

std::string Customers::new_name() {
  const std::string text = std::to_string(setting_.seed) + "/" + std::to_string(++names_);
  return "test" + to_hex(crypto::sha256(as_bytes(text))).substr(0, kNameDigits);
}

void Customers::later(std::function<void()> retry) {
  retries_.push_back(std::move(retry));
  if (!retry_timer_.armed()) retry_timer_.arm(loop_.now() + kAskCustomerAgain);
}

// Until it has a balance, or the wanted one: a deposit may settle late too.
void Customers::read(const std::string& id, Instant limit, const std::optional<Balance>& wanted,
                     Read done) {
  client_.read(new_name(), id,
               [this, id, limit, wanted, done = std::move(done), asked = loop_.now()](
                   const BalanceReading& reading, bool is_unknown) {
                 const bool is_final =
                     wanted ? reading.balance == wanted : reading.balance || is_unknown;
                 if (is_final || loop_.now() >= limit) return done(reading, is_unknown, asked);
                 later([this, id, limit, wanted, done] { read(id, limit, wanted, done); });
               });
}

// Each attempt has a new name, so no customer is funded twice.
void Customers::create(const Amount& funds, bool raced, Instant limit, const Created& done) {
  client_.create(new_name(), funds, [=, this](const Result<std::string>& id) {
    if (!id && loop_.now() < limit) return later([=, this] { create(funds, raced, limit, done); });
    if (!id) return done(id.error().with_context("no customer could be created"));
    const auto has_id = [&](const Customer& one) { return one.opening.id == *id; };
    if (std::ranges::any_of(customers_, has_id))
      return done(Error{ErrorKind::Corrupt, "`create` gave the existing customer " + *id});
    const Duration wait = std::max(kCustomerLimit, seconds(setting_.plan.settles_within_s));
    read(*id, loop_.now() + wait, Balance{funds, 0},
         [this, funds, raced, done, name = *id](const BalanceReading& reading, bool, Instant) {
           if (reading.balance == Balance{funds, 0}) {
             if (!is_closing_) add({.id = name, .reading = reading, .raced = raced});
             return done(name);
           }
           done(Error{ErrorKind::Corrupt,
                      "the new customer " + name + " was given " + funds.text() + ", but " +
                          (reading.balance ? "has " + reading.balance->text() +
                                                 ": check `create` and `balance.decimals`"
                                           : "its balance cannot be read: " + reading.problem)});
         });
  });
}

// Every attempt has a timeout and `limit` ends the retries, so each `start` calls back. A signal
// stops the loop before that, and whatever the callbacks use must then still exist.
void Customers::each_at_once(std::size_t count,
                             const std::function<void(std::size_t, std::function<void()>)>& start) {
  const auto ended = std::make_shared<std::size_t>(0);
  const Duration limit = seconds(60 + setting_.plan.settles_within_s);
  for (std::size_t next = 0; next < count;) {
    for (; next < count && next < *ended + kCustomersAtOnce; ++next)
      start(next, [ended] { ++*ended; });
    if (!loop_.run_until([ended, next] { return *ended == next; }, limit)) return;
  }
}

// ---- the start ----

void Customers::add(OpeningLine opening) {
  opening.unsettled = opening.unsettled || opening.reading.held.value_or(Balance{}) != Balance{};
  file_.write(OpeningLine::kKind, loop_.now().us, opening);
  customers_.push_back({std::move(opening)});
}

void Customers::add_payer(const std::string& id, const Amount& funds) {
  payers_.push_back({id, (funds / largest_charge_).small().value_or(INT64_MAX)});
}

Status Customers::open_listed(const std::string& id, const std::vector<OpeningLine>& left) {
  const auto got = std::make_shared<BalanceReading>(BalanceReading{.problem = "no answer came"});
  each_at_once(1, [&](std::size_t, const std::function<void()>& ended) {
    read(id, loop_.now() + kCustomerLimit, std::nullopt,
         [got, ended](const BalanceReading& reading, bool, Instant) {
           *got = reading;
           ended();
         });
  });
  if (!got->balance)
    return Error{ErrorKind::Preflight, "the balance of " + id + " cannot be read: " + got->problem};
  const auto before = std::ranges::find(left, id, &OpeningLine::id);
  const bool is_known = before != left.end();
  add({.id = id,
       .reading = *got,
       .listed = true,
       .unsettled = is_known && !before->reading.balance,
       .left = is_known ? before->reading.balance : std::nullopt});
  add_payer(id, got->balance.value_or(Balance{}).credit);
  return {};
}

Status Customers::open_created() {
  const Amount funds = setting_.plan.funds.value_or(multiplied(largest_charge_, kOrdersFunded));
  const auto failure = std::make_shared<std::string>();
  const Instant limit = loop_.now() + kCustomerLimit;
  each_at_once(setting_.plan.count, [&](std::size_t, const std::function<void()>& ended) {
    if (!failure->empty()) return ended();
    create(funds, false, limit, [this, funds, failure, ended](const Result<std::string>& id) {
      if (id) add_payer(*id, funds);
      if (!id) *failure = id.error().message;
      ended();
    });
  });
  if (payers_.size() == setting_.plan.count) return {};
  return Error{ErrorKind::Preflight,
               failure->empty() ? "the service did not create every customer in time" : *failure};
}

// The service may refund an old order at any later start or fault. One that no longer knows a
// customer is taken to have new data.
void Customers::open_earlier(const std::vector<OpeningLine>& left) {
  std::vector<OpeningLine> watched;
  for (const OpeningLine& one : left) {
    if (!one.listed && one.reading.balance && std::ranges::count(setting_.plan.ids, one.id) == 0)
      watched.push_back(one);
  }
  if (watched.size() > kMostEarlierCustomers)
    watched.erase(watched.begin(), watched.end() - kMostEarlierCustomers);
  const Instant limit = loop_.now() + kCustomerLimit;
  const auto got = std::make_shared<std::vector<std::optional<BalanceReading>>>(
      watched.size(), BalanceReading{.problem = "no answer came"});
  each_at_once(watched.size(), [&](std::size_t i, const std::function<void()>& ended) {
    read(watched[i].id, limit, std::nullopt,
         [got, i, ended](const BalanceReading& reading, bool is_unknown, Instant) {
           (*got)[i] = is_unknown ? std::nullopt : std::optional(reading);
           ended();
         });
  });
  for (std::size_t i = 0; i < watched.size(); ++i) {
    if (const std::optional<BalanceReading>& reading = (*got)[i])
      add({.id = watched[i].id, .reading = *reading, .left = watched[i].reading.balance});
  }
}

Status Customers::open() {
  if (Status made = file_.create(setting_.run_dir, kCustomersRecord); !made) return made;
  if (Status opened = client_.open(loop_); !opened) return opened;
  const Result<std::vector<OpeningLine>> left = setting_.series_dir.empty()
                                                    ? std::vector<OpeningLine>{}
                                                    : customers_left(setting_.series_dir);
  if (!left) return left.error();
  open_earlier(*left);
  for (const std::string& id : setting_.plan.ids) {
    if (Status opened = open_listed(id, *left); !opened) return opened;
  }
  if (Status made = setting_.plan.ids.empty() ? open_created() : Status{}; !made) return made;
  if (!has_funds())
    return Error{ErrorKind::Preflight,
                 "no customer can pay for " + std::to_string(kOrdersInReserve + 1) + " orders of " +
                     largest_charge_.text() + ": fund the customers, or lower the largest amount"};
  // A run that is killed leaves this.
  std::set<std::string> in_use;
  for (const Payer& payer : payers_) in_use.insert(payer.id);
  return leave(in_use);
}

// ---- the load ----

bool Customers::has_funds() const {
  return std::ranges::any_of(payers_,
                             [](const Payer& one) { return one.orders_left > kOrdersInReserve; });
}

void Customers::add_raced(const Amount& funds,
                          const std::function<void(Result<std::string>)>& done) {
  create(funds, true, loop_.now() + kCustomerLimit, done);
}

// A fault may keep the service from answering, so only a balance is recorded.
void Customers::watch(const std::string& id) {
  if (!setting_.plan.is_available || !watched_.insert(id).second) return;
  client_.read(
      new_name(), id, [this, id, asked = loop_.now()](const BalanceReading& reading, bool) {
        watched_.erase(id);
        if (reading.balance && !is_closing_)
          file_.write(ClosingLine::kInterim, loop_.now().us, ClosingLine{id, asked.us, reading});
      });
}

void Customers::watch_payers() {
  if (loop_.now() < next_watch_) return;
  next_watch_ = loop_.now() + seconds(1);
  for (const Payer& payer : payers_) watch(payer.id);
}

RecordFields Customers::charged_to(const std::string& customer, RecordFields payload) {
  payload[kAccountField] = customer;
  return payload;
}

// In turn, so that a difference in a balance points to few orders.
RecordFields Customers::next(std::uint64_t number, experiment::Prng& prng) {
  for (std::size_t i = 0; i < payers_.size(); ++i) {
    next_payer_ = (next_payer_ + 1) % payers_.size();
    if (payers_[next_payer_].orders_left > 0) break;
  }
  --payers_[next_payer_].orders_left;
  return charged_to(payers_[next_payer_].id, setting_.orders.next(number, prng));
}

RecordFields Customers::repeated(std::uint64_t number, const RecordFields& payload) {
  const auto& customer = std::get<std::string>(payload.at(kAccountField));
  if (const auto payer = std::ranges::find(payers_, customer, &Payer::id); payer != payers_.end())
    --payer->orders_left;
  return charged_to(customer, setting_.orders.repeated(number, payload));
}

RecordFields Customers::conflicting(const RecordFields& payload) {
  return charged_to(std::get<std::string>(payload.at(kAccountField)),
                    setting_.orders.conflicting(payload));
}

// ---- the end ----

bool Customers::has_settled(bool orders_ended) {
  ended_ = orders_ended ? std::optional(ended_.value_or(loop_.now())) : std::nullopt;
  return ended_ && loop_.now() - *ended_ >= seconds(setting_.plan.settles_within_s) + kSettleMargin;
}

void Customers::read_closing_balances() {
  is_closing_ = true;
  const Instant limit = loop_.now() + kCustomerLimit;
  const auto got = std::make_shared<std::vector<std::optional<ClosingLine>>>(customers_.size());
  each_at_once(customers_.size(), [&](std::size_t i, const std::function<void()>& ended) {
    const std::string& id = customers_[i].opening.id;
    read(id, limit, std::nullopt,
         [got, i, id, ended](const BalanceReading& reading, bool, Instant asked) {
           (*got)[i] = ClosingLine{id, asked.us, reading};
           ended();
         });
  });
  for (std::size_t i = 0; i < got->size(); ++i) {
    std::optional<ClosingLine>& line = (*got)[i];
    if (!line) continue;
    file_.write(ClosingLine::kKind, loop_.now().us, *line);
    customers_[i].closing = line->reading.balance;
    customers_[i].ends_held = line->reading.held.value_or(Balance{}) != Balance{};
  }
}

// A customer of an earlier run that was not read again keeps the balance that it was last seen
// with.
Status Customers::leave(const std::set<std::string>& unsettled) const {
  if (setting_.series_dir.empty()) return {};
  std::vector<OpeningLine> out;
  for (const auto& [opening, closing, ends_held] : customers_) {
    OpeningLine& line = out.emplace_back(OpeningLine{.id = opening.id, .listed = opening.listed});
    // This run reports that hold, so later ones must not.
    if (unsettled.contains(opening.id) || (ends_held && !opening.listed)) continue;
    line.reading.balance = closing || opening.listed ? closing : opening.left;
  }
  return leave_customers(setting_.series_dir, std::filesystem::path(setting_.run_dir).filename(),
                         out);
}

Status Customers::close(const std::set<std::string>& unsettled) {
  is_closing_ = true;
  const Status left = leave(unsettled);
  const Status ended = file_.end(loop_.now().us);
  return ended ? left : ended;
}

}  // namespace roulette::chaos::workload::payments
