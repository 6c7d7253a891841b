// What becomes of an order to the store: see world_store.h.
#include "chaos/cluster/sim/world_store.h"

#include "chaos/cluster/sim/ordered_log.h"
#include "chaos/cluster/sim/world_log.h"
#include "chaos/cluster/sim/world_network.h"
#include "chaos/cluster/sim/world_processes.h"
#include "chaos/cluster/sim/world_windows.h"
#include "chaos/cluster/sim/world_witness.h"
#include "common/base/assert.h"

namespace roulette::chaos::cluster::sim {

void StoreOrders::store(SimLedger& seat, std::uint64_t order, std::function<bool()> action) {
  const auto tell = [this, s = &seat, life = seat.incarnation, order](Instant when, bool done) {
    agenda_.at(when, [this, s, life, order, done] {
      if (s->incarnation != life) return;
      const std::string why = done ? "" : "not stored";
      processes_.step(*s, ledger::Event{ledger::SnapshotOrderDone{order, done, why}});
    });
  };
  const Instant now = agenda_.now();
  const auto there_blocked = windows_.blocked(seat.name, kLog);
  const Window* leaderless = windows_.find(FaultKind::NoLeader);
  if (there_blocked || windows_.blocked(kLog, seat.name) || leaderless != nullptr) {
    if (!there_blocked && (leaderless == nullptr || windows_.dice(leaderless))) {
      const Instant due = leaderless == nullptr ? now : leaderless->over;
      agenda_.at(due + draw(options_.engine), [action] { (void)action(); });
    }
    return tell(now + kLogDeadline, false);
  }
  enum class Fate { Told, Lost, DoneUntold };
  Fate fate = Fate::Told;
  const bool unknown = prng_.below(1000) < options_.unknown_per_mille && !windows_.healed();
  if (unknown) fate = static_cast<Fate>(1 + prng_.below(2));
  agenda_.after(draw(options_.engine), [this, s = &seat, tell, fate, action = std::move(action)] {
    const bool done = fate != Fate::Lost && action();
    tell(agenda_.now() + network_.hop(kLog, s->name), done && fate == Fate::Told);
  });
}

// Done when it is told of: what the machine did since must not show in it.
void StoreOrders::compute(SimLedger& seat, const ledger::Compute& order) {
  agenda_.after(draw(options_.disk), [this, s = &seat, life = seat.incarnation, work = order.work] {
    if (s->incarnation == life) processes_.step(*s, ledger::Event{work()});
  });
}

void StoreOrders::store_chunk(SimLedger& seat, const ledger::StoreChunk& order) {
  store(seat, order.order, [this, order] {
    log_.keep(order);
    return true;
  });
}

void StoreOrders::store_manifest(SimLedger& seat, const ledger::StoreManifest& order) {
  const auto manifest = ledger::decode_manifest(order.bytes);
  ROULETTE_ASSERT(manifest.ok());  // the machine made it
  StoreOrder noted;
  noted.replica = LedgerId(seat.name.index);
  noted.newest = order.index;
  noted.spoken_for = log_.spoken_for(order.index, manifest->digest);
  witness_.ordered(noted);
  store(seat, order.order, [this, order] {
    log_.complete(order);
    return true;
  });
}

void StoreOrders::read_snapshot(SimLedger& seat, const ledger::ReadSnapshot& order) {
  const auto tell = [this, s = &seat, life = seat.incarnation](Instant when,
                                                        ledger::SnapshotRead answer) {
    const std::uint64_t index = answer.snapshot ? answer.snapshot->index : 0;
    const bool damaged = log_.damage_of(index).has_value();
    agenda_.at(when, [this, s, life, index, damaged, answer = std::move(answer)] {
      if (s->incarnation != life) return;
      if (damaged)
        s->read_intact.erase(index);
      else
        s->read_intact.insert(index);
      s->read_damaged = s->read_damaged || (damaged && s->behind);
      processes_.step(*s, ledger::Event{answer});
    });
  };
  const bool silent = windows_.find(FaultKind::NoLeader) || windows_.separated(seat.name, kLog);
  if (silent) return tell(agenda_.now() + kLogDeadline, {order.order, std::nullopt});
  agenda_.after(draw(options_.engine), [this, s = &seat, tell, order] {
    ledger::SnapshotRead answer{order.order, log_.newest(order.at_most)};
    if (prng_.below(1000) < options_.unknown_per_mille && !windows_.healed())
      answer.snapshot.reset();
    tell(agenda_.now() + network_.hop(kLog, s->name), std::move(answer));
  });
}

// ---- the archive ----

void StoreOrders::store_page(SimLedger& seat, const ledger::StorePage& order) {
  store(seat, order.order, [this, page = order.page] {
    log_.keep_page(page->name, page->bytes);
    return true;
  });
}

void StoreOrders::read_page(SimLedger& seat, const ledger::ReadPage& order) {
  const auto tell = [this, s = &seat, life = seat.incarnation, order](Duration after,
                                                                      bool reached) {
    agenda_.after(after, [this, s, life, order, reached] {
      if (s->incarnation != life) return;
      ledger::PageRead answer{order.order, std::nullopt};
      if (const Bytes* page = log_.page(order.name); reached && page != nullptr)
        answer.bytes = *page;
      processes_.step(*s, ledger::Event{answer});
    });
  };
  const bool silent = windows_.find(FaultKind::NoLeader) || windows_.separated(seat.name, kLog);
  if (silent) return tell(kLogDeadline, false);
  tell(draw(options_.engine), true);
}

// ---- trims ----

void StoreOrders::trim(SimLedger& seat, const ledger::TrimLog& order) {
  StoreOrder noted;
  noted.replica = LedgerId(seat.name.index);
  noted.up_to = order.up_to;
  noted.newest = order.newest;
  noted.spoken_for =
      log_.spoken_for(order.up_to, std::nullopt) && log_.spoken_for(order.newest, std::nullopt);
  noted.read_again =
      seat.read_intact.contains(order.up_to) && seat.read_intact.contains(order.newest);
  witness_.ordered(noted);
  store(seat, order.order, [this, order] { return log_.trim(order); });
}

}  // namespace roulette::chaos::cluster::sim
