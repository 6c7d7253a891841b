// Asks for the highest slot of a series again, before a higher slot can hide its loss.
//
// Invariant: every request for a slot has the same digest: see SlotConflicts::send(). Exists only
// if an earlier run has verified the test key. Its functions run the loop.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>

#include "chaos/workload/signing/digests.h"
#include "common/runtime/event_loop.h"

namespace roulette::chaos::workload::signing {

class EarlierSlot {
 public:
  // `limit` is for one answer.
  EarlierSlot(runtime::EventLoop& loop, Digests& digests, ExtraOperations& extra, std::int64_t slot,
              Duration limit, std::function<bool()> cancelled);

  // Asks the endpoints in turn, until one signs or refuses it.
  void await_answer(std::size_t endpoints);
  // Just before a new slot. An earlier refusal may have come from another member, or from one that
  // still refused everything.
  void ask_ahead(std::size_t endpoint);

 private:
  bool fails(std::size_t endpoint);

  runtime::EventLoop& loop_;
  Digests& digests_;
  ExtraOperations& extra_;
  std::int64_t slot_;
  Duration limit_;
  std::function<bool()> cancelled_;
  Operation conflict_{"", digests_.for_used_slot(slot_)};
  std::map<std::size_t, std::size_t> new_slots_;  // how many each endpoint has been asked for
};

}  // namespace roulette::chaos::workload::signing
