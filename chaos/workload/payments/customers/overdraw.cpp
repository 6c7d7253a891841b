// See overdraw.h.
#include "chaos/workload/payments/customers/overdraw.h"

#include <algorithm>
#include <deque>
#include <optional>
#include <variant>

#include "chaos/fault/client_control.h"
#include "chaos/fault/duplicate_pace.h"
#include "chaos/fault/kinds/registration.h"
#include "chaos/workload/payments/plug_in.h"

namespace roulette::chaos::workload::payments {
namespace {

// As for `duplicate`: the first pair opens connections, the second uses new ones, and only the
// third races on open ones.
constexpr std::size_t kRacedCustomers = fault::kFewestRacedOperations;
constexpr std::uint64_t kFirstRacedOrder = std::uint64_t{1} << 41;  // apart from the load's numbers
constexpr Duration kOverdraftLook = milliseconds(10);
constexpr Duration kOverdraftRetry = milliseconds(250);

Amount amount_in(const RecordFields& payload) {
  if (const auto sat = payload.find("amount_sat"); sat != payload.end())
    return std::get<std::int64_t>(sat->second);
  return Amount::parse(std::get<std::string>(payload.at("amount"))).value_or(0);
}

// Halfway between the most that one order may cost and the least that two may.
Amount funds_for_one(const Charge& charge) {
  return std::max(charge.most, (charge.most + charge.least + charge.least) / 2);
}

const fault::SentRequest* first_answered(const fault::FaultFacts& facts,
                                         const std::vector<fault::SentRequest>& requests) {
  const auto found = std::ranges::find_if(requests, [&](const fault::SentRequest& one) {
    return one.intent == "new" && (one.outcome == "accepted" || one.outcome == "refused") &&
           facts.sent_us <= one.invoked_us && one.invoked_us <= facts.ready_us.value_or(-1);
  });
  return found == requests.end() ? nullptr : &*found;
}

class Overdraw final : public fault::RequestingFault {
 public:
  using RequestingFault::RequestingFault;

  void inject(fault::Injection& run) const override {
    auto* const control = dynamic_cast<OverdraftControl*>(run.targets.workload);
    Overdrafts* const overdrafts = control == nullptr ? nullptr : control->overdrafts();
    if (overdrafts == nullptr) return run.give_up("this workload has no customers");
    overdrafts->inject(run);
  }

  [[nodiscard]] std::optional<fault::ProofDefect> defect(
      const fault::FaultFacts& facts, const fault::ProofTerms& /*terms*/) const override {
    if (facts.ready_us && facts.seen.list(fault::kSeenKeys).size() == 2 * kRacedCustomers)
      return std::nullopt;
    return fault::ProofDefect{"overdraft-cut-short"};
  }

  [[nodiscard]] std::optional<fault::ProofDefect> history_defect(
      const fault::FaultFacts& facts, const fault::RequestsByKey& requests) const override {
    const std::vector<std::string> keys = facts.seen.list(fault::kSeenKeys);
    for (std::size_t i = 0; i + 1 < keys.size(); i += 2) {
      const fault::SentRequest* const a = first_answered(facts, requests.at(keys[i]));
      const fault::SentRequest* const b = first_answered(facts, requests.at(keys[i + 1]));
      if (a != nullptr && b != nullptr && a != b && a->invoked_us <= b->ended_us &&
          b->invoked_us <= a->ended_us && (a->outcome == "accepted" || b->outcome == "accepted"))
        return std::nullopt;
    }
    return fault::ProofDefect{"overdraft-not-answered"};
  }
};

constexpr judge::Wording kOverdrawWording[] = {
    {"overdraft-cut-short", "it ended before its third customer",
     "Inject the fault earlier in the load, or use a lower `rate_per_s`, so that the service has "
     "no backlog."},
    {"overdraft-not-answered",
     "the history has no two overlapping orders of one customer of which one was accepted, and the "
     "other accepted or refused",
     "List the service's answer to a lack of funds under `refused`."}};

}  // namespace

struct Overdrafts::Race {
  fault::Injection& run;
  Instant began;
  std::deque<RecordFields> ready = {};  // the first order of each funded customer
  std::size_t asked = 0, sent = 0;      // customers
  std::size_t open = 0;                 // orders
  std::string failure = {};
  std::vector<std::pair<Operation, std::size_t>> unanswered = {};  // with their next endpoints
  Instant next_retry = {};
};

void Overdrafts::inject(fault::Injection& run) {
  prepare(std::make_shared<Race>(Race{run, run.now()}));
}

// The callbacks only note what happened: the run may be over when they come.
void Overdrafts::prepare(const std::shared_ptr<Race>& race) {
  fault::Injection& run = race->run;
  if (!race->failure.empty()) return run.give_up(race->failure);
  if (view_.has_load_ended()) return run.give_up("the load ended before its customers were funded");
  if (race->ready.size() == kRacedCustomers) {
    if (run.take_effect()) advance(race);
    return;
  }
  if (race->asked < kRacedCustomers && view_.has_addresses()) {
    ++race->asked;
    const RecordFields order = view_.orders.next(kFirstRacedOrder + ++orders_, prng_);
    const Charge charge = view_.fee.charge_for(amount_in(order));
    if (charge.most >= charge.least + charge.least)
      return run.give_up("`fee.up_to` is as large as an order, so funds for one may cover two");
    view_.customers.add_raced(funds_for_one(charge), [race, order](const Result<std::string>& id) {
      if (id) race->ready.push_back(Customers::charged_to(*id, order));
      if (!id) race->failure = id.error().message;
    });
  }
  run.after(kOverdraftLook, [this, race] { prepare(race); });
}

void Overdrafts::advance(const std::shared_ptr<Race>& race) {
  fault::Injection& run = race->run;
  const bool is_over = race->ready.empty() && race->open == 0;
  if (is_over || run.run_is_ending || run.now() - race->began >= fault::kLongestRace)
    return run.finish();
  if (run.now() >= race->next_retry) {
    race->next_retry = run.now() + kOverdraftRetry;
    for (auto& [operation, endpoint] : std::exchange(race->unanswered, {}))
      send(race, std::move(operation), endpoint);
  }
  if (race->open == 0 && view_.has_load_ended()) return run.finish();
  if (race->open == 0 && view_.has_addresses() && (race->sent == 0 || !view_.is_saturated())) {
    const RecordFields first = std::move(race->ready.front());
    race->ready.pop_front();
    const RecordFields second = view_.customers.repeated(kFirstRacedOrder + ++orders_, first);
    const bool own_connections = ++race->sent % 2 == 0;
    race->open = 2;
    // A balance may be locked within one replica only, or only between replicas.
    const std::size_t endpoint = race->sent, other = endpoint + (own_connections ? 0 : 1);
    std::string key = send(race, {"", first, own_connections}, endpoint);
    pairs_.emplace_back(std::move(key), send(race, {"", second, own_connections}, other));
    std::vector<std::string>& keys = run.facts.seen.lists[fault::kSeenKeys];
    keys.insert(keys.end(), {pairs_.back().first, pairs_.back().second});
  }
  run.after(kOverdraftLook, [this, race] { advance(race); });
}

std::string Overdrafts::send(const std::shared_ptr<Race>& race, Operation operation,
                             std::size_t endpoint) {
  const auto sent = std::make_shared<Operation>(std::move(operation));
  sent->key = view_.extra.send_once(endpoint % view_.client.endpoints().size(), *sent,
                                    [this, race, sent, endpoint](const Result<Answer>& answer) {
                                      const bool is_answered =
                                          answer && answer->outcome != ReplyOutcome::Unknown;
                                      if (is_answered || !view_.client.may_retry(sent->key))
                                        --race->open;
                                      else
                                        race->unanswered.emplace_back(*sent, endpoint + 1);
                                    });
  return sent->key;
}

void register_overdraw(experiment::Registry& registry) {
  fault::FaultTraits traits{
      .name = kOverdrawFault,
      .summary = "Fund a few new customers for one order each, and send two at once for each.",
      .proof =
          "The history has two overlapping, answered orders of such a customer, and the service "
          "accepted at least one.",
      .verb = "Send simultaneous orders beyond the balances of",
      .noun = "overdraft attempt",
      .in_timeline = "ask for two payments at once, with funds for one",
      .effect = fault::FaultEffect::Workload,
      .targets = {fault::FaultTarget::Workload},
      .recoveries = {targets::RecoverHow::None},
      .workload_target = kCustomersTarget};
  fault::add_fault(registry, std::make_shared<Overdraw>(std::move(traits)), kOverdrawWording);
}

explore::ExploredKind overdraw_cells() {
  const auto cell = [](const explore::PlanContext& /*context*/, const explore::Situation& at) {
    const explore::CellRule rule{.kind = at.aim.kind,
                                 .target = {explore::TargetKind::Workload, kCustomersTarget}};
    return std::optional(explore::CellDraft{{rule}, explore::kAtEffect - 1});
  };
  return {kOverdrawFault, {explore::Site::Workload}, cell};
}

}  // namespace roulette::chaos::workload::payments
