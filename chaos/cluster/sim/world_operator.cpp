// Stop, found, switch over, start: see world_operator.h.
#include "chaos/cluster/sim/world_operator.h"

#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_processes.h"
#include "common/base/assert.h"
#include "common/bitcoin/transaction.h"
#include "signer/core/durable_state.h"
#include "signer/core/founding.h"

namespace roulette::chaos::cluster::sim {
namespace {

constexpr Duration kLook = milliseconds(5);   // between the operator's looks at who is down
constexpr Duration kRestart = milliseconds(10);

}  // namespace

// Who lags does no work of the new epoch, so the budget must allow it.
bool Operator::reprovision(const Fault& fault) {
  const bool lost =
      std::any_of(process_table_.signers.begin(), process_table_.signers.end(),
                  [](const SimSigner& seat) { return !seat.retired && !seat.taken.empty(); });
  if (!lost || moving_) return false;
  moving_ = true;
  const auto move = std::make_shared<Move>();
  move->fault = fault;
  SimProcess* seat = fault.amount == 0 ? nullptr : process_table_.find(fault.b);
  const bool own = seat != nullptr && seat->name.role == Role::Signer &&
                   !static_cast<SimSigner*>(seat)->taken.empty();
  if (seat != nullptr && !own && seat->name.role != Role::Ledger && !seat->retired &&
      budget_.may_inject(*seat)) {
    move->laggard = seat;
    ++seat->weak;
  }
  trace_.note(agenda_.now(), {Role::Tool, 0}, "reprovision begins", "", share_epoch_ + 1);
  stop_for(move);
  return true;
}

bool Operator::at_rest() const {
  const auto current = [this](const SimProcess& seat) {
    return seat.retired || seat.share_epoch == share_epoch_;
  };
  return !moving_ &&
         std::all_of(process_table_.signers.begin(), process_table_.signers.end(), current) &&
         std::all_of(process_table_.coordinators.begin(), process_table_.coordinators.end(),
                     current);
}

// The coordinators first: their last sessions may still end well.
void Operator::stop_for(const std::shared_ptr<Move>& move) {
  const auto stop_all = [&](auto& seats) {
    for (auto& seat : seats) {
      if (&seat == move->laggard && seat.name.role == Role::Coordinator) continue;
      seat.kept_down = true;
      if (!seat.up || seat.stopping) continue;
      if (move->fault.blow == Blow::Stop && !seat.paused)
        processes_.stop(seat, kRestart);
      else
        processes_.die(seat, kRestart);
    }
  };
  if (move->coordinators_down)
    stop_all(process_table_.signers);
  else
    stop_all(process_table_.coordinators);
  stand_by(move);
}

void Operator::stand_by(const std::shared_ptr<Move>& move) {
  agenda_.after(kLook, [this, move] {
    const auto all_down = [&](const auto& seats) {
      return std::none_of(seats.begin(), seats.end(), [&](const auto& seat) {
        return seat.up && seat.kept_down;
      });
    };
    if (move->coordinators_down ? !all_down(process_table_.signers)
                                : !all_down(process_table_.coordinators))
      return stand_by(move);  // the drain's deadline ends it
    if (!std::exchange(move->coordinators_down, true)) return stop_for(move);
    make(*move);
    agenda_.after(move->fault.down, [this, move] { start_after(*move); });
  });
}

// Deal, found, switch. What a signer had before stays for the judge.
void Operator::make(const Move& move) {
  const auto readable = static_cast<std::size_t>(std::count_if(
      process_table_.signers.begin(), process_table_.signers.end(), [](const SimSigner& seat) {
        return !seat.retired && seat.taken.empty() && !seat.durable.empty();
      }));
  if (readable < signer::journals_needed(options_.shape.signers)) {
    return trace_.note(agenda_.now(), {Role::Tool, 0}, "reprovision refused", "", readable);
  }
  ++counts_.moves;
  const std::uint32_t next = ++share_epoch_;
  std::vector<std::pair<SimSigner*, std::vector<signer::Record>>> founded;
  for (SimSigner& seat : process_table_.signers) {
    // Who died before its first record has no journal to bring, either.
    if (seat.retired || (seat.taken.empty() && !seat.durable.empty())) continue;
    founded.emplace_back(&seat, recreated_journal(seat));
  }
  for (auto& [seat, records] : founded) {
    auto& old = seat->superseded;
    old.insert(old.end(), seat->taken.begin(), seat->taken.end());
    old.insert(old.end(), seat->durable.begin(), seat->durable.end());
    seat->taken.clear();
    seat->durable = std::move(records);
    // A new journal comes with the new share, also to one that was to lag and lost its old journal
    // while the move was under way.
    seat->share_epoch = next;
    seat->known_at_creation.clear();
    for (const signer::Record& record : seat->durable) {
      const auto* imported = std::get_if<signer::ImportedBinding>(&record.body);
      if (imported != nullptr) seat->known_at_creation.insert(imported->txid);
    }
    trace_.note(agenda_.now(), seat->name, "journal founded", "", seat->durable.size());
  }
  const auto switch_over = [&](auto& seats) {
    for (auto& seat : seats) {
      if (&seat != move.laggard) seat.share_epoch = next;
    }
  };
  switch_over(process_table_.signers);
  switch_over(process_table_.coordinators);
}

// From all other journals that are at hand, and the templates of a replica that is.
std::vector<signer::Record> Operator::recreated_journal(const SimSigner& lost) const {
  signer::BindingUnion known;
  std::vector<signer::JournalSource> sources;
  for (const SimSigner& seat : process_table_.signers) {
    if (seat.retired || !seat.taken.empty() || seat.durable.empty()) continue;
    const Wallet& sharing = wallets_.of(seat.share_epoch);
    signer::DurableState state({SignerId(seat.name.index), genesis_.cluster_id,
                                seat.share_epoch, sharing.group->threshold_key()});
    for (const signer::Record& record : seat.durable) {
      ROULETTE_ASSERT(state.check_next(record).ok());
      state.apply(record);
      known.add(record);
    }
    sources.push_back(
        {SignerId(seat.name.index), state.share_epoch(), state.length(), state.head()});
  }
  ROULETTE_ASSERT(sources.size() >=
                  signer::journals_needed(options_.shape.signers));
  const auto books = std::find_if(
      process_table_.ledgers.begin(), process_table_.ledgers.end(), [](const SimLedger& seat) {
        return seat.machine.has_value() && seat.ready && seat.altered == SimLedger::Altered::No;
      });
  if (books != process_table_.ledgers.end()) {
    for (const wire::WithdrawalView& view : log_.full_state(books->machine->state()).withdrawals) {
      if (!view.planned) continue;
      const auto tx = bitcoin::parse_transaction(view.planned->unsigned_tx);
      ROULETTE_ASSERT(tx.ok() && tx->inputs.size() == view.planned->prevouts.size());
      std::vector<signer::BoundInput> inputs;
      for (std::size_t i = 0; i < tx->inputs.size(); ++i)
        inputs.push_back({tx->inputs[i].outpoint, view.planned->prevouts[i]});
      known.add(view.id, view.payload_digest, view.planned->txid, inputs);
    }
  }
  const Wallet& sharing = wallet_of(options_.scheme, options_.shape.signers,
                                    options_.shape.threshold, share_epoch_);
  auto records = signer::found_journal(
      {SignerId(lost.name.index), genesis_.cluster_id, share_epoch_,
       sharing.group->threshold_key()},
      sharing.group->id(), lost.share_epoch, std::move(sources), known.bindings());
  ROULETTE_ASSERT(records.ok());
  return std::move(records).value();
}

void Operator::start_after(const Move& move) {
  moving_ = false;
  trace_.note(agenda_.now(), {Role::Tool, 0}, "reprovision ends", "", share_epoch_);
  Duration wait{};
  const auto start_all = [&](auto& seats) {
    for (auto& seat : seats) {
      if (!std::exchange(seat.kept_down, false)) continue;
      wait = wait + draw(options_.hop);
      agenda_.after(wait, [this, s = &seat] { processes_.boot(*s); });
    }
  };
  start_all(process_table_.signers);
  start_all(process_table_.coordinators);
  if (move.laggard == nullptr) return;
  agenda_.after(milliseconds(move.fault.amount), [this, s = move.laggard] { catch_up(*s); });
}

// The operator sees that one process goes by the old configuration still.
void Operator::catch_up(SimProcess& laggard) {
  --laggard.weak;
  trace_.note(agenda_.now(), laggard.name, "catches up", "", share_epoch_);
  if (laggard.up) processes_.die(laggard, kRestart);
  laggard.share_epoch = share_epoch_;
}

}  // namespace roulette::chaos::cluster::sim
